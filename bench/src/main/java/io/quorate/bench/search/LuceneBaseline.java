package io.quorate.bench.search;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.analysis.en.EnglishAnalyzer;
import org.apache.lucene.analysis.standard.StandardAnalyzer;
import org.apache.lucene.document.Document;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.StoredField;
import org.apache.lucene.document.TextField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.search.BooleanClause.Occur;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.store.ByteBuffersDirectory;
import org.apache.lucene.util.QueryBuilder;

/** Ranks documents with plain Lucene: a stock analyzer, BM25, and the sum of the fields' scores. */
final class LuceneBaseline implements AutoCloseable {
  private final Analyzer analyzer;
  private final DirectoryReader reader;

  /** Indexes the fields of each document, which are given by document ID, in memory. */
  LuceneBaseline(Map<String, Map<String, String>> documents, boolean english) throws IOException {
    analyzer = english ? new EnglishAnalyzer() : new StandardAnalyzer();
    try (var writer =
        new IndexWriter(new ByteBuffersDirectory(), new IndexWriterConfig(analyzer))) {
      for (var each : documents.entrySet()) {
        var document = new Document();
        document.add(new StoredField("id", each.getKey()));
        each.getValue()
            .forEach((name, text) -> document.add(new TextField(name, text, Field.Store.NO)));
        writer.addDocument(document);
      }
      reader = DirectoryReader.open(writer);
    }
  }

  List<String> search(String text, String... fields) throws IOException {
    var any = new BooleanQuery.Builder();
    for (var field : fields) {
      var query = new QueryBuilder(analyzer).createBooleanQuery(field, text);
      if (query != null) any.add(query, Occur.SHOULD);
    }
    var ids = new ArrayList<String>();
    for (var hit : new IndexSearcher(reader).search(any.build(), JudgedCollection.K).scoreDocs) {
      ids.add(reader.storedFields().document(hit.doc).get("id"));
    }
    return ids;
  }

  @Override
  public void close() throws IOException {
    reader.close();
    analyzer.close();
  }
}
