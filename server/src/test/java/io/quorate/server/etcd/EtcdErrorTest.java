package io.quorate.server.etcd;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.rpc.Code;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Caller;
import io.quorate.server.api.RequestException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class EtcdErrorTest {
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "UNRECOGNIZED")
  void aWriteThatMayBeAppliedNeverLooksRejected(ErrorCode code) {
    for (Outcome outcome : List.of(Outcome.UNKNOWN, Outcome.APPLIED, Outcome.OUTCOME_UNSPECIFIED)) {
      var error = EtcdError.of(RequestException.of(code, outcome, "").error(), Caller.SELF, false);
      assertTrue(
          Set.of(Code.UNKNOWN, Code.INTERNAL).contains(error.code())
              || "etcdserver: request timed out".equals(error.getMessage()),
          error::toString);
    }
  }
}
