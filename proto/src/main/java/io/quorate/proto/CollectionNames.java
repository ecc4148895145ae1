package io.quorate.proto;

import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Transaction;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Finds and replaces the names of collections in those places of a request where an alias may
 * stand. A request is copied only if a name changes.
 */
public final class CollectionNames {
  private CollectionNames() {}

  /** Returns the names in an operation, in the order of their first use. */
  public static Set<String> of(Operation operation) {
    if (operation.hasPut()) {
      return Set.of();
    }
    var names = new LinkedHashSet<String>();
    replace(
        operation,
        name -> {
          names.add(name);
          return name;
        });
    return Collections.unmodifiableSet(names);
  }

  /** Returns the operation with each name replaced, including the names in a transaction. */
  public static Operation replace(Operation operation, UnaryOperator<String> names) {
    if (operation.hasTransaction()) {
      Transaction replaced = replace(operation.getTransaction(), names);
      return isSame(replaced, operation.getTransaction())
          ? operation
          : operation.toBuilder().setTransaction(replaced).build();
    }
    String name =
        switch (operation.getKindCase()) {
          case PUT_DOCUMENTS -> operation.getPutDocuments().getCollection();
          case DELETE_DOCUMENTS -> operation.getDeleteDocuments().getCollection();
          case UPDATE_DOCUMENTS -> operation.getUpdateDocuments().getCollection();
          case ALTER_COLLECTION -> operation.getAlterCollection().getName();
          default -> "";
        };
    String other = name.isEmpty() ? name : names.apply(name);
    if (other.equals(name)) {
      return operation;
    }
    Operation.Builder copy = operation.toBuilder();
    switch (operation.getKindCase()) {
      case PUT_DOCUMENTS -> copy.getPutDocumentsBuilder().setCollection(other);
      case DELETE_DOCUMENTS -> copy.getDeleteDocumentsBuilder().setCollection(other);
      case UPDATE_DOCUMENTS -> copy.getUpdateDocumentsBuilder().setCollection(other);
      default -> copy.getAlterCollectionBuilder().setName(other);
    }
    return copy.build();
  }

  /** Returns the read with each name replaced. */
  public static ReadRequest replace(ReadRequest read, UnaryOperator<String> names) {
    if (read.hasTransaction()) {
      Transaction replaced = replace(read.getTransaction(), names);
      return isSame(replaced, read.getTransaction())
          ? read
          : read.toBuilder().setTransaction(replaced).build();
    }
    String name =
        switch (read.getKindCase()) {
          case LIST_COLLECTIONS -> read.getListCollections().getName();
          case GET_DOCUMENTS -> read.getGetDocuments().getCollection();
          case QUERY_DOCUMENTS -> read.getQueryDocuments().getCollection();
          case COUNT_DOCUMENTS -> read.getCountDocuments().getCollection();
          case SEARCH_DOCUMENTS -> read.getSearchDocuments().getCollection();
          case SCAN -> read.getScan().getCollection();
          case USAGE -> read.getUsage().getCollection();
          default -> "";
        };
    String other = name.isEmpty() ? name : names.apply(name);
    if (other.equals(name)) {
      return read;
    }
    ReadRequest.Builder copy = read.toBuilder();
    switch (read.getKindCase()) {
      case LIST_COLLECTIONS -> copy.getListCollectionsBuilder().setName(other);
      case GET_DOCUMENTS -> copy.getGetDocumentsBuilder().setCollection(other);
      case QUERY_DOCUMENTS -> copy.getQueryDocumentsBuilder().setCollection(other);
      case COUNT_DOCUMENTS -> copy.getCountDocumentsBuilder().setCollection(other);
      case SEARCH_DOCUMENTS -> copy.getSearchDocumentsBuilder().setCollection(other);
      case SCAN -> copy.getScanBuilder().setCollection(other);
      default -> copy.getUsageBuilder().setCollection(other);
    }
    return copy.build();
  }

  private static Transaction replace(Transaction transaction, UnaryOperator<String> names) {
    Transaction.Builder copy = transaction.toBuilder();
    boolean changed = false;
    for (int i = 0; i < transaction.getComparesCount(); i++) {
      Compare compare = transaction.getCompares(i);
      String name = compare.getDocument().getCollection();
      String other = name.isEmpty() ? name : names.apply(name);
      if (!other.equals(name)) {
        copy.getComparesBuilder(i).getDocumentBuilder().setCollection(other);
        changed = true;
      }
    }
    for (int i = 0; i < transaction.getThenCount(); i++) {
      Operation step = replace(transaction.getThen(i), names);
      if (!isSame(step, transaction.getThen(i))) {
        copy.setThen(i, step);
        changed = true;
      }
    }
    for (int i = 0; i < transaction.getOtherwiseCount(); i++) {
      Operation step = replace(transaction.getOtherwise(i), names);
      if (!isSame(step, transaction.getOtherwise(i))) {
        copy.setOtherwise(i, step);
        changed = true;
      }
    }
    return changed ? copy.build() : transaction;
  }

  @SuppressWarnings("ReferenceEquality") // Comparing the contents of large requests is slow.
  private static boolean isSame(Object replaced, Object original) {
    return replaced == original;
  }
}
