package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.Seeds;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.ProposedCommand;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ModelTest {
  private static final long TTL_MS = 60_000;
  private static final int MAX_RESULTS = 12;

  @Test
  void engineMatchesTheModel(@TempDir Path directory) {
    int[] run = {0};
    Seeds.check(
        4,
        random -> {
          var model = new Model(TTL_MS, MAX_RESULTS);
          var entries = new RandomEntries(random);
          try (Engine engine =
              Engine.open(directory.resolve("run" + run[0]++), StoreOptions.SMALL)) {
            engine.apply(1, 1, settings());
            // The runs have a header table that is loaded at once, later, or never.
            int loadedAt = 2 + (run[0] - 1) % 4 * 150;
            for (int index = 2; index < 400; index++) {
              if (index == loadedAt) {
                engine.loadHeaders();
              }
              Entry entry = EntryCodec.decode(EntryCodec.encode(entries.next()));
              List<AppliedCommand> expected = model.apply(index, entry);
              List<AppliedCommand> found = engine.apply(1, index, entry);
              for (int i = 0; i < expected.size(); i++) {
                ProposedCommand proposed = entry.commands().get(i);
                assertEquals(
                    normalize(expected.get(i)),
                    normalize(found.get(i)),
                    () -> "result of " + proposed);
              }
              entries.observe(found);
              if (index % 40 == 0) {
                compare(model, engine);
              }
            }
            compare(model, engine);
          }
        });
  }

  private static Entry settings() {
    return new Entry(
        1_000,
        1_000,
        List.of(ProposedCommand.of(new Command.Configure(500, 0, 0, TTL_MS, MAX_RESULTS, 0))));
  }

  private static void compare(Model model, Engine engine) {
    try (StateView view = engine.view()) {
      assertEquals(
          List.copyOf(model.keys.values()),
          view.scan(Bytes.EMPTY, Bytes.EMPTY, 0, 1 << 30, false).records());
      assertEquals(
          List.copyOf(model.leases.keySet()),
          view.leases(0, 1000).stream().map(lease -> lease.leaseId()).toList());
      for (var lease : view.leases(0, 1000)) {
        assertEquals(
            model.keysOf(lease.leaseId()).size(), lease.keys(), "keys of lease " + lease.leaseId());
      }
      model.sessions.forEach((id, session) -> {
        boolean alive = !session.ended && session.expiresMs > model.timeMs;
        assertEquals(alive, view.session(id).isPresent(), "session " + id);
        view.session(id)
            .ifPresent(info -> {
              assertEquals(session.acknowledged, info.acknowledged());
              assertEquals(session.retainedResults(), info.results());
            });
      });
      assertTrue(view.scrub().isClean(), () -> "digest: " + view.scrub());
      assertTrue(view.operations() - view.firstChange() < 500, "number of retained changes");
    }
  }

  /**
   * Removes the details that the reference model does not track: rejection messages, and the log
   * index at which an operation was canceled.
   */
  private static AppliedCommand normalize(AppliedCommand applied) {
    boolean abandoned = Driver.reasonIs(applied.result(), ErrorCode.ABANDONED);
    return new AppliedCommand(
        normalize(applied.result()), abandoned ? -1 : applied.index(), applied.duplicate());
  }

  private static OperationResult normalize(OperationResult result) {
    var normalized = result.toBuilder();
    if (result.hasRejected()) {
      normalized.getRejectedBuilder().clearMessage();
    } else if (result.getResolve().hasResult()) {
      normalized.getResolveBuilder().setResult(normalize(result.getResolve().getResult()));
    }
    return normalized.build();
  }
}
