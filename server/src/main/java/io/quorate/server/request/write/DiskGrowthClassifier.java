package io.quorate.server.request.write;

import io.quorate.proto.v1.Operation;
import java.util.List;
import java.util.stream.Stream;

/**
 * Determines whether a write increases disk usage. The leader rejects such writes when the
 * cluster's disks are full.
 */
final class DiskGrowthClassifier {
  private DiskGrowthClassifier() {}

  static boolean needsSpace(Operation operation) {
    return switch (operation.getKindCase()) {
      case PUT, LEASE_GRANT, CREATE_COLLECTION, PUT_DOCUMENTS, UPDATE_DOCUMENTS -> true;
      case ALTER_COLLECTION -> operation.getAlterCollection().getAddIndexesCount() > 0;
      case TRANSACTION ->
          Stream.of(
                  operation.getTransaction().getThenList(),
                  operation.getTransaction().getOtherwiseList())
              .flatMap(List::stream)
              .anyMatch(
                  step -> step.hasPut() || step.hasPutDocuments() || step.hasUpdateDocuments());
      case DELETE,
          DELETE_RANGE,
          LEASE_KEEP_ALIVE,
          LEASE_REVOKE,
          OPEN_SESSION,
          CLOSE_SESSION,
          RESOLVE,
          DROP_COLLECTION,
          DELETE_DOCUMENTS,
          KIND_NOT_SET ->
          false;
    };
  }
}
