package io.quorate.server.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.engine.Engine;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateMachineClusterRegistryTest {
  @TempDir private Path directory;

  @Test
  void reportsUnavailableIfTheStateIsReplacedDuringARead() {
    var engine = Engine.open(directory, StoreOptions.SMALL);
    var intact = new StateMachineClusterRegistry(engine::view);
    assertEquals(Map.of(), intact.nodes());
    assertEquals(List.of(), intact.elections(1));
    var replaced =
        new StateMachineClusterRegistry(() -> {
          var view = engine.view();
          engine.close();
          return view;
        });
    var failure = assertThrows(RequestException.class, replaced::nodes);
    assertEquals(ErrorCode.UNAVAILABLE, failure.error().getCode());
  }
}
