package io.quorate.server.storage.datadir;

import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.server.api.StartupException;
import io.quorate.store.DurableFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The file {@code mirror-promotion}, which contains a format byte and the result of a mirror's
 * promotion. Writing it commits the promotion. It is kept, so that a retry gets the same result.
 */
public final class MirrorPromotionFile {
  private static final String NAME = "mirror-promotion";
  private static final int FORMAT = 1;

  private MirrorPromotionFile() {}

  /** Returns whether the data directory belongs to a mirror that has been promoted. */
  public static boolean existsIn(Path dataDirectory) {
    return Files.exists(dataDirectory.resolve(NAME));
  }

  /**
   * Returns the result of the promotion, or empty if there has been none.
   *
   * @throws StartupException if the file is damaged or was written by a newer version
   */
  public static Optional<PromoteMirrorReply> read(Path dataDirectory) throws IOException {
    if (!existsIn(dataDirectory)) {
      return Optional.empty();
    }
    Path file = dataDirectory.resolve(NAME);
    try (var in = Files.newInputStream(file)) {
      if (in.read() != FORMAT) {
        throw new StartupException(file + " is damaged, or was written by a newer Quorate");
      }
      return Optional.of(PromoteMirrorReply.parseFrom(in));
    } catch (InvalidProtocolBufferException e) {
      throw new StartupException(file + " is damaged: " + e.getMessage(), e);
    }
  }

  /** Stores the result of a promotion, atomically and durably. */
  public static void write(Path dataDirectory, PromoteMirrorReply result) throws IOException {
    var content = new ByteArrayOutputStream();
    content.write(FORMAT);
    result.writeTo(content);
    DurableFiles.replace(dataDirectory.resolve(NAME), content.toByteArray());
  }
}
