package io.quorate.server.backup.restore;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.quorate.change.ChangeRecord;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.internal.v1.Change;
import io.quorate.session.SessionInfo;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Applies archived entries, and reports those that match a query. An entry's commands do not show
 * which keys a range delete, a transaction or a lease expiry changed, so the effects are read from
 * the engine's change log.
 */
record EntryInspector(ArchiveLog.Query query, Consumer<LoggedEntry> consumer)
    implements ArchiveReplay.Applier {
  private static final int PAGE_SIZE = 10_000;

  @Override
  public void apply(Engine engine, TermIndex position, Entry entry) {
    long firstChange = engine.operations() + 1;
    List<AppliedCommand> results = engine.apply(position.term(), position.index(), entry);
    if (!query.includes(position.index(), entry.wallMs())
        || entry.commands().stream().noneMatch(it -> mayMatch(it.command()))) {
      return;
    }
    List<LoggedEntry.Operation> operations = new ArrayList<>();
    try (StateView view = engine.view()) {
      // A cluster that is short of disk space discards its change log immediately.
      boolean trimmed = view.firstChange() > firstChange;
      ListMultimap<Integer, LoggedEntry.Change> changes = changes(view, firstChange);
      Map<Long, Optional<SessionInfo>> sessions = new HashMap<>();
      for (int i = 0; i < results.size(); i++) {
        ProposedCommand proposed = entry.commands().get(i);
        String note = note(results.get(i), trimmed);
        if (isListed(proposed.command(), !changes.get(i).isEmpty(), trimmed)) {
          Optional<SessionInfo> session =
              sessions.computeIfAbsent(proposed.sessionId(), view::session);
          String user = proposed.requester().user();
          operations.add(
              new LoggedEntry.Operation(
                  user.isEmpty() ? session.map(SessionInfo::owner).orElse("") : user,
                  session.map(SessionInfo::client).orElse(""),
                  name(proposed.command()),
                  note,
                  List.copyOf(changes.get(i))));
        }
      }
    }
    if (!operations.isEmpty()) {
      consumer.accept(
          new LoggedEntry(
              position, entry.wallMs(), operations, results.size() - operations.size()));
    }
  }

  private boolean mayMatch(Command command) {
    return query.filter() == null || query.filter().mayMatch(command);
  }

  /** Decides whether to list an operation. Housekeeping is listed only for a single entry. */
  private boolean isListed(Command command, boolean hasChanges, boolean trimmed) {
    if (query.filter() != null) {
      return hasChanges || (trimmed && mayMatch(command));
    }
    return hasChanges
        || query.index() != null
        || (command instanceof ClientOperation client
            && OperationInfo.of(client.operation()).scope().isUserData())
        || command instanceof Command.ChangeAuth;
  }

  /** Returns the matching changes of the last applied entry, by the position of their operation. */
  private ListMultimap<Integer, LoggedEntry.Change> changes(StateView view, long first) {
    ListMultimap<Integer, LoggedEntry.Change> changes = ArrayListMultimap.create();
    List<ChangeRecord> page = view.changes(first, PAGE_SIZE);
    while (!page.isEmpty()) {
      for (ChangeRecord record : page) {
        describe(record.change())
            .filter(change -> query.filter() == null || query.filter().matches(change))
            .ifPresent(change -> changes.put(record.change().getOperation(), change));
      }
      page = view.changes(page.getLast().counter() + 1, PAGE_SIZE);
    }
    return changes;
  }

  private static Optional<LoggedEntry.Change> describe(Change change) {
    return Optional.ofNullable(
        switch (change.getKindCase()) {
          case PUT ->
              new LoggedEntry.Change("put", "", Bytes.wrap(change.getPut().getKey().toByteArray()));
          case DELETE ->
              new LoggedEntry.Change(
                  change.getExpired() ? "expire" : "delete",
                  "",
                  Bytes.wrap(change.getDelete().getKey().toByteArray()));
          case DOCUMENT ->
              new LoggedEntry.Change(
                  change.getDocument().getDeleted() ? "delete" : "put",
                  change.getDocument().getCollection(),
                  Bytes.utf8(change.getDocument().getDocument().getId()));
          case COLLECTION ->
              new LoggedEntry.Change(
                  collectionAction(change),
                  change.getCollection().getCollection().getName(),
                  Bytes.EMPTY);
          case LEASE, SESSION, KIND_NOT_SET -> null;
        });
  }

  private static String collectionAction(Change change) {
    long created = change.getCollection().getCollection().getCreateRevision();
    if (change.getCollection().getDropped()) {
      return created == 0 ? "drop-alias" : "drop";
    }
    return created == change.getRevision() ? "create" : "alter";
  }

  private static String note(AppliedCommand applied, boolean trimmed) {
    if (applied.duplicate()) {
      return "retry of an operation at index " + applied.index();
    } else if (applied.result().hasRejected()) {
      return "rejected: " + words(applied.result().getRejected().getCode(), ' ');
    }
    return trimmed ? "changes not recorded" : "";
  }

  private static String words(Enum<?> constant, char separator) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', separator);
  }

  private static String name(Command command) {
    return switch (command) {
      case ClientOperation client -> words(client.operation().getKindCase(), '-');
      case Command.ExpireLeases _ -> "expire-leases";
      case Command.ExpireKeys _ -> "expire-keys";
      case Command.ExpireSessions _ -> "expire-sessions";
      case Command.DeleteDropped _ -> "delete-dropped";
      case Command.ExpireIdempotencyKeys _ -> "expire-idempotency-keys";
      case Command.MaintainIndexes _ -> "maintain-indexes";
      case Command.RegisterNode _ -> "register-node";
      case Command.ForgetNode _ -> "forget-node";
      case Command.RecordElection _ -> "record-election";
      case Command.DigestMark _ -> "digest-mark";
      case Command.Configure _ -> "configure";
      case Command.SetReplicas _ -> "set-replicas";
      case Command.ChangeAuth auth -> "auth-" + words(auth.change().getKindCase(), '-');
      case Command.Noop _ -> "noop";
    };
  }
}
