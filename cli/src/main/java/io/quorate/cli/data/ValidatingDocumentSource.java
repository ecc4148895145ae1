package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
    return item.map(each -> each.map(this::check));
  }

  @Override
  public boolean skip() throws IOException {
    consumed++;
    return source.skip();
  }

  @Override
  public String position() {
    return source.position();
  }

  private Document check(Document read) {
    var document =
        options.nanAsMissing
            ? Document.of(read.id(), read.vector(), fieldsWithoutNan(read.metadata()))
            : read;
    var vector = document.vector();
    var lacksVector = vector.length == 0 && collection.dimension() > 0;
    if (vector.length > 0) {
      var problem = vectorProblem(vector, collection);
      if (problem.isPresent()) throw invalid(document, problem.get());
    }
    for (var field : document.metadata().entrySet()) {
      checkNumbers(document, field.getKey(), field.getValue(), true);
      if (lacksVector
          && !options.allowMissingVectors
          && (source.header().isEmpty() || options.vectorColumn != null)
          && looksLikeVector(field.getValue())) {
        throw invalid(
            document,
            "has no vector, but its metadata field \"%s\" looks like one; name it with --vector-column, or import it as metadata with --allow-missing-vectors"
                .formatted(field.getKey()));
      }
    }
    if (lacksVector) withoutVector++;
    return document;
  }

  /** Rejects NaN and infinity. {@code isField} is false for an element of a list. */
  private void checkNumbers(
      Document document, String path, @Nullable Object value, boolean isField) {
    switch (value) {
      case Double number when !Double.isFinite(number) -> {
        var advice = isField && number.isNaN() ? "; --nan-as-missing omits such fields" : "";
        throw invalid(document, "has %s in field \"%s\"%s".formatted(number, path, advice));
      }
      case List<?> list -> list.forEach(element -> checkNumbers(document, path, element, false));
      case Map<?, ?> object ->
          object.forEach((name, field) -> checkNumbers(document, path + "." + name, field, true));
      case null, default -> {}
    }
  }

  /** Returns why a collection cannot accept a vector, as a phrase that starts with "has". */
  static Optional<String> vectorProblem(float[] vector, CollectionOptions collection) {
    if (vector.length != collection.dimension()) {
      return Optional.of(
          "has a vector of %d dimensions, but the collection %s"
              .formatted(
                  vector.length,
                  collection.dimension() == 0
                      ? "has no vectors"
                      : "requires " + collection.dimension()));
    }
    var zero = true;
    for (var number : vector) {
      if (!Float.isFinite(number)) return Optional.of("has " + number + " in its vector");
      zero &= number == 0;
    }
    return zero && collection.metric() == DistanceMetric.COSINE
        ? Optional.of("has a zero vector, for which cosine similarity is undefined")
        : Optional.empty();
  }

  private boolean looksLikeVector(@Nullable Object value) {
    return value instanceof List<?> list
        && list.size() == collection.dimension()
        && list.stream().allMatch(Number.class::isInstance);
  }

  private static Map<String, @Nullable Object> fieldsWithoutNan(Map<?, ?> object) {
    var fields = new TreeMap<String, @Nullable Object>();
    object.forEach((name, value) -> {
      if (!(value instanceof Double number && number.isNaN())) {
        fields.put(String.valueOf(name), withoutNan(value));
      }
    });
    return fields;
  }

  private static @Nullable Object withoutNan(@Nullable Object value) {
    if (value instanceof Map<?, ?> object) return fieldsWithoutNan(object);
    if (!(value instanceof List<?> list)) return value;
    var elements = new ArrayList<@Nullable Object>();
    list.forEach(element -> elements.add(withoutNan(element)));
    return elements;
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
