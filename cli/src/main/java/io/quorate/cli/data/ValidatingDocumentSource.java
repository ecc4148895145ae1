package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Validates each imported document against the collection's options before the document is sent.
 * Validating in the CLI gives better errors: the server would reject a whole batch and could not
 * report the position in the input file. The server also cannot detect a vector that was mistakenly
 * imported as metadata. Not thread-safe.
 */
final class ValidatingDocumentSource implements DocumentSource {
  private final DocumentSource source;
  private final CollectionOptions collection;
  private final DocImportOptions options;
  private long consumed;
  private long withoutVector;

  ValidatingDocumentSource(
      DocumentSource source, CollectionOptions collection, DocImportOptions options) {
    this.source = source;
    this.collection = collection;
    this.options = options;
  }

  /** Returns how many documents had no vector although the collection is configured for vectors. */
  long withoutVector() {
    return withoutVector;
  }

  @Override
  public Optional<Item> next() throws IOException {
    var item = source.next();
    consumed++;
    return item.map(each -> new Item(check(each.document()), each.bytes()));
  }

  @Override
  public void skip() throws IOException {
    source.skip();
    consumed++;
  }

  @Override
  public String position() {
    return source.position();
  }

  private Document check(Document read) {
    var document = options.nanAsMissing ? withoutNan(read) : read;
    var vector = document.vector();
    var lacksVector = vector.length == 0 && collection.dimension() > 0;
    if (vector.length > 0) checkVector(document, vector);
    for (var field : document.metadata().entrySet()) {
      var values =
          field.getValue() instanceof List<?> list
              ? list
              : Collections.singletonList(field.getValue());
      for (var value : values) {
        if (value instanceof Double number && !Double.isFinite(number)) {
          var advice = isNan(field.getValue()) ? "; --nan-as-missing omits such fields" : "";
          throw invalid(
              document, "has %s in field \"%s\"%s".formatted(number, field.getKey(), advice));
        }
      }
      if (lacksVector && !options.allowMissingVectors && looksLikeVector(field.getValue())) {
        throw invalid(
            document,
            "has no vector, but its metadata field \"%s\" looks like one; --allow-missing-vectors imports it as metadata"
                .formatted(field.getKey()));
      }
    }
    if (lacksVector) withoutVector++;
    return document;
  }

  private void checkVector(Document document, float[] vector) {
    if (vector.length != collection.dimension()) {
      throw invalid(
          document,
          "has a vector of %d dimensions, but the collection %s"
              .formatted(
                  vector.length,
                  collection.dimension() == 0
                      ? "has no vectors"
                      : "requires " + collection.dimension()));
    }
    var zero = true;
    for (var number : vector) {
      if (!Float.isFinite(number)) throw invalid(document, "has " + number + " in its vector");
      zero &= number == 0;
    }
    if (zero && collection.metric() == DistanceMetric.COSINE) {
      throw invalid(document, "has a zero vector, for which cosine similarity is undefined");
    }
  }

  private boolean looksLikeVector(@Nullable Object value) {
    return value instanceof List<?> list
        && list.size() == collection.dimension()
        && list.stream().allMatch(Number.class::isInstance);
  }

  private static Document withoutNan(Document document) {
    var fields = new TreeMap<String, @Nullable Object>(document.metadata());
    return fields.values().removeIf(ValidatingDocumentSource::isNan)
        ? Document.of(document.id(), document.vector(), fields)
        : document;
  }

  private static boolean isNan(@Nullable Object value) {
    return value instanceof Double number && number.isNaN();
  }

  private CommandFailure invalid(Document document, String problem) {
    var message = "%s: document \"%s\" %s".formatted(position(), document.id(), problem);
    return CommandFailure.usage(message)
        .withContext("", "To skip this document, rerun with --skip %d.".formatted(consumed));
  }

  @Override
  public void close() throws IOException {
    source.close();
  }
}
