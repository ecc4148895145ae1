package io.quorate.cli.data;

import com.google.common.primitives.Floats;
import com.google.protobuf.ByteString;
import io.quorate.client.Bytes;
import io.quorate.client.ResponseHeader;
import io.quorate.client.SearchResult;
import io.quorate.client.WriteInfo;
import io.quorate.client.internal.DocumentCodec;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.EmbedderConfig;
import io.quorate.proto.v1.Highlight;
import io.quorate.proto.v1.IndexProgress;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.RecallEstimate;
import io.quorate.server.http.v1.CollectionRoutes;
import io.quorate.server.http.v1.CollectionRoutes.CollectionInfo;
import io.quorate.server.http.v1.DocumentReadRoutes.QueryExplanation;
import io.quorate.server.http.v1.DocumentReadRoutes.SearchExplanation;
import io.quorate.server.http.v1.DocumentReadRoutes.SearchHit;
import io.quorate.server.http.v1.DocumentReadRoutes.SearchMethod;
import io.quorate.server.http.v1.DocumentReadRoutes.StoredDocument;
import io.quorate.server.http.v1.KeyRecord;
import io.quorate.server.http.v1.ReadHeader;
import io.quorate.server.http.v1.WriteReceipt;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Converts the client's results to the records of the HTTP API, which define their JSON. */
final class ApiRecords {
  private ApiRecords() {}

  static ReadHeader header(ResponseHeader header) {
    return new ReadHeader(
        header.node(),
        header.role(),
        header.epoch(),
        header.term(),
        header.appliedIndex(),
        header.method(),
        header.staleness().map(Duration::toMillis).orElse(null),
        Long.toString(header.revision()),
        header.token().toString());
  }

  static WriteReceipt receipt(WriteInfo write) {
    return new WriteReceipt(
        Long.toString(write.revision()),
        Long.toString(write.token().revision()),
        write.token().toString(),
        write.acknowledgedBy());
  }

  static @Nullable KeyRecord previous(Optional<io.quorate.client.KeyValue> kv) {
    return kv.map(ApiRecords::encode).map(KeyRecord::of).orElse(null);
  }

  static StoredDocument document(io.quorate.client.Document document) {
    return StoredDocument.of(encode(document));
  }

  static SearchHit hit(SearchResult.Hit hit) {
    return new SearchHit(
        document(hit.document()),
        hit.score(),
        hit.distance(),
        hit.highlights().stream().map(ApiRecords::encode).toList());
  }

  static SearchExplanation explanation(io.quorate.client.SearchExplanation explanation) {
    return new SearchExplanation(
        SearchMethod.valueOf(explanation.method().name()),
        explanation.reason(),
        explanation.vectorsCompared(),
        explanation.candidates(),
        explanation.filter().map(ApiRecords::explanation).orElse(null));
  }

  static QueryExplanation explanation(io.quorate.client.QueryExplanation explanation) {
    return new QueryExplanation(
        explanation.plan(), explanation.documentsExamined(), explanation.indexEntriesExamined());
  }

  static CollectionInfo collection(io.quorate.client.CollectionInfo collection) {
    var options = collection.options();
    return new CollectionInfo(
        collection.name(),
        collection.aliases(),
        options.dimension(),
        CollectionRoutes.Metric.valueOf(options.metric().name()),
        options.indexes(),
        collection.buildingIndexes(),
        options.textFields(),
        options.language().orElse(null),
        options
            .embedder()
            .map(it -> new CollectionRoutes.Embedder(it.url(), it.model(), it.field()))
            .orElse(null),
        options.candidates(),
        CollectionRoutes.Quantization.valueOf(options.quantization().name()),
        collection.documents(),
        collection.indexing().stream().map(ApiRecords::encode).toList(),
        collection.recall().map(ApiRecords::encode).orElse(null));
  }

  static EmbedderConfig encode(io.quorate.client.EmbedderConfig embedder) {
    return EmbedderConfig.newBuilder()
        .setUrl(embedder.url())
        .setModel(embedder.model())
        .setField(embedder.field())
        .build();
  }

  static ByteString encode(Bytes bytes) {
    return ByteString.copyFrom(bytes.asByteBuffer());
  }

  static KeyValue encode(io.quorate.client.KeyValue kv) {
    var message =
        KeyValue.newBuilder()
            .setKey(encode(kv.key()))
            .setValue(encode(kv.value()))
            .setVersion(kv.version())
            .setRevision(kv.revision())
            .setCreateRevision(kv.createRevision())
            .setLeaseId(kv.leaseId().orElse(0));
    kv.ttl().ifPresent(ttl -> message.setTtlMs(ttl.toMillis()));
    return message.build();
  }

  static Document encode(io.quorate.client.Document document) {
    return Document.newBuilder()
        .setId(document.id())
        .setMetadata(DocumentCodec.fields(document.metadata()))
        .setMetadataOmitted(document.metadataOmitted())
        .addAllVector(Floats.asList(document.vector()))
        .setVectorOmitted(document.vectorOmitted())
        .setVersion(document.version())
        .setRevision(document.revision())
        .setCreateRevision(document.createRevision())
        .build();
  }

  private static Highlight encode(SearchResult.Highlight highlight) {
    var message = Highlight.newBuilder().setField(highlight.field());
    highlight
        .fragments()
        .forEach(it -> message.addFragmentsBuilder().setText(it.text()).setMatch(it.match()));
    return message.build();
  }

  private static RecallEstimate encode(io.quorate.client.CollectionInfo.RecallEstimate recall) {
    return RecallEstimate.newBuilder()
        .setValue(recall.value())
        .setSamples(recall.samples())
        .build();
  }

  private static IndexProgress encode(io.quorate.client.CollectionInfo.IndexProgress index) {
    return IndexProgress.newBuilder()
        .setKind(index.kind())
        .setDocuments(index.documents())
        .setRemainingMs(index.remaining().toMillis())
        .build();
  }
}
