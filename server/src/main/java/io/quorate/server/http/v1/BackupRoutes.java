package io.quorate.server.http.v1;

import static io.quorate.server.http.route.JsonFields.isTrue;
import static io.quorate.server.security.Rule.CLUSTER_READ;
import static io.quorate.server.security.Rule.UNCONFIRMED_ADMIN;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.server.api.BackupApi;
import io.quorate.server.api.BackupApi.BackupList;
import io.quorate.server.api.BackupApi.BackupPlan;
import io.quorate.server.api.RequestException;
import io.quorate.server.http.route.AdminRequestExecutor;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.Route;
import io.quorate.server.http.route.Route.NoParameters;
import io.quorate.server.security.Authorizer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Defines the endpoints under {@code /v1/backups}, which use the contacted node's repository.
 *
 * @param api supplies the backup API, or null on a mirror
 */
public record BackupRoutes(Supplier<@Nullable BackupApi> api, Authorizer authorizer) {
  record CreateBackup(
      @JsonPropertyDescription(AdminRequestExecutor.DRY_RUN) @Nullable Boolean dryRun,
      @JsonPropertyDescription(
              "confirms that a directory without backups is the intended repository, and not the"
                  + " mount point of a missing disk")
          @Nullable Boolean initialize) {}

  public List<Route<?, ?>> all() {
    return List.of(
        Route.v1("GET", "/v1/backups", "listBackups", "lists the backups in backup.repository")
            .other(CLUSTER_READ, NoParameters.class, BackupList.class, (_, call) -> list(call)),
        Route.v1("POST", "/v1/backups", "createBackup", "starts a backup of the contacted node")
            .other(UNCONFIRMED_ADMIN, CreateBackup.class, BackupPlan.class, this::create));
  }

  private CompletableFuture<BackupList> list(ApiCall call) {
    BackupApi backups = api.get();
    return backups == null
        ? CompletableFuture.completedFuture(BackupList.NONE)
        : backups.list(call.context().deadline());
  }

  private CompletableFuture<BackupPlan> create(CreateBackup request, ApiCall call) {
    BackupApi backups = api.get();
    if (backups == null) {
      throw RequestException.refused(
          "this node is a mirror and has no backup repository; send this request to a member");
    }
    return AdminRequestExecutor.run(() -> {
      if (!isTrue(request.dryRun)) {
        authorizer.confirm(call.context().caller(), backups.command());
      }
      return backups.start(isTrue(request.dryRun), isTrue(request.initialize));
    });
  }
}
