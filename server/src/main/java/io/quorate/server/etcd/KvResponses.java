package io.quorate.server.etcd;

import io.quorate.etcd.proto.DeleteRangeResponse;
import io.quorate.etcd.proto.PutResponse;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.RangeResponse;
import io.quorate.etcd.proto.RequestOp;
import io.quorate.etcd.proto.ResponseHeader;
import io.quorate.etcd.proto.ResponseOp;
import io.quorate.etcd.proto.TxnRequest;
import io.quorate.etcd.proto.TxnResponse;
import io.quorate.proto.v1.GetRangeResult;
import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.TransactionResult;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Translates the results of {@link KvRequests} into etcd's responses, without the outermost header.
 * An instance translates one transaction.
 */
final class KvResponses {
  private final long finalRevision;
  private final LongConsumer checkRevision;

  /** The revision in a step's header, which advances with the first step that changes a key. */
  private long revision;

  /**
   * Prepares to translate a transaction.
   *
   * @param checkRevision receives the revision of each selected range, and may throw
   */
  KvResponses(long finalRevision, boolean changed, LongConsumer checkRevision) {
    this.finalRevision = finalRevision;
    this.checkRevision = checkRevision;
    this.revision = changed ? finalRevision - 1 : finalRevision;
  }

  TxnResponse.Builder transaction(TxnRequest txn, TransactionResult result) {
    boolean succeeded = result.getSucceeded();
    var response = TxnResponse.newBuilder().setSucceeded(succeeded);
    Iterator<OperationResult> results = result.getResultsList().iterator();
    for (RequestOp step : succeeded ? txn.getSuccessList() : txn.getFailureList()) {
      response.addResponses(step(step, results.next()));
    }
    return response;
  }

  private ResponseOp.Builder step(RequestOp step, OperationResult result) {
    if (result.hasPut() || deleted(result) > 0) {
      revision = finalRevision;
    }
    var header = ResponseHeader.newBuilder().setRevision(revision);
    var response = ResponseOp.newBuilder();
    return switch (step.getRequestCase()) {
      case REQUEST_RANGE -> {
        checkRevision.accept(step.getRequestRange().getRevision());
        yield response.setResponseRange(
            range(step.getRequestRange(), result.getGet(), result.getGetRange()).setHeader(header));
      }
      case REQUEST_PUT -> response.setResponsePut(put(result).setHeader(header));
      case REQUEST_DELETE_RANGE ->
          response.setResponseDeleteRange(delete(result).setHeader(header));
      case REQUEST_TXN ->
          response.setResponseTxn(
              transaction(step.getRequestTxn(), result.getTransaction()).setHeader(header.clear()));
      case REQUEST_NOT_SET -> throw new IllegalArgumentException("the step was not validated");
    };
  }

  /** Translates the result of either a get or a range read. The other one is empty. */
  static RangeResponse.Builder range(RangeRequest request, GetResult get, GetRangeResult range) {
    var response = RangeResponse.newBuilder().setCount(get.getFound() ? 1 : range.getCount());
    if (request.getCountOnly()) {
      return response;
    }
    List<KeyValue> records = get.getFound() ? List.of(get.getKv()) : range.getKvsList();
    response.setMore(range.getMore());
    if (KvRequests.sortsAfterLimit(request)) {
      response.setMore(records.size() > request.getLimit());
      records = records.stream().sorted(order(request)).limit(request.getLimit()).toList();
    }
    for (KeyValue record : records) {
      response.addKvs(request.getKeysOnly() ? keyValue(record).clearValue() : keyValue(record));
    }
    return response;
  }

  private static Comparator<KeyValue> order(RangeRequest request) {
    return switch (request.getSortTarget()) {
      case KEY, UNRECOGNIZED -> Comparator.comparing(KeyValue::getKey, KvRequests.ORDER);
      case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
      case CREATE -> Comparator.comparingLong(KeyValue::getCreateRevision);
      case MOD -> Comparator.comparingLong(KeyValue::getRevision);
      case VALUE -> Comparator.comparing(KeyValue::getValue, KvRequests.ORDER);
    };
  }

  static PutResponse.Builder put(OperationResult result) {
    var response = PutResponse.newBuilder();
    return result.getPut().hasPrevious()
        ? response.setPrevKv(keyValue(result.getPut().getPrevious()))
        : response;
  }

  static DeleteRangeResponse.Builder delete(OperationResult result) {
    var response = DeleteRangeResponse.newBuilder().setDeleted(deleted(result));
    if (result.getDelete().hasPrevious()) {
      response.addPrevKvs(keyValue(result.getDelete().getPrevious()));
    }
    result.getDeleteRange().getPreviousList().forEach(old -> response.addPrevKvs(keyValue(old)));
    return response;
  }

  private static int deleted(OperationResult result) {
    return result.getDelete().getDeleted() ? 1 : result.getDeleteRange().getDeleted();
  }

  static io.quorate.etcd.proto.KeyValue.Builder keyValue(KeyValue record) {
    return io.quorate.etcd.proto.KeyValue.newBuilder()
        .setKey(record.getKey())
        .setValue(record.getValue())
        .setVersion(record.getVersion())
        .setCreateRevision(record.getCreateRevision())
        .setModRevision(record.getRevision())
        .setLease(record.getLeaseId());
  }
}
