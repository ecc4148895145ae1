package io.quorate.e2e.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.repository.Repository;
import io.quorate.server.backup.repository.SegmentInfo;
import io.quorate.server.backup.restore.BackupFinder;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.state.AuthPolicyStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that data in an unknown format is refused, and left as it is. */
@Timeout(120)
class DiskFormatIT {
  private static final Fixtures FIXTURES = Fixtures.all().getFirst();
  private static final byte NEWER = 99;
  private static final String EARLIER = "A prerelease build of Quorate wrote it";

  @RegisterExtension final Clusters clusters = new Clusters();
  private final Cluster cluster =
      clusters.create(Cluster.named("disk-format").inProcess().nodes(1));
  private final ClusterNode member = cluster.node("n1").set("membership.bootstrap_delay", "0s");
  @TempDir private Path temp;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemberOrMirrorRefusesTheDirectoryOfADevelopmentBuild(boolean mirror) throws IOException {
    var node = mirror ? cluster.addNode("m", "mirror.upstreams=127.0.0.1:1") : member;
    var identity = Files.writeString(node.data().resolve("node.json"), "{\"format\": 1}");

    assertRefusesToStart("a development build of Quorate wrote it", node);

    try (var files = Files.list(node.data())) {
      assertEquals(List.of(identity), files.toList());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"member", "mirror", "promoted-mirror"})
  void aDataDirectoryInAnEarlierFormatIsRefusedUntouched(String name) throws IOException {
    var node =
        name.equals("member") ? FIXTURES.member(cluster) : FIXTURES.isolatedMirror(cluster, name);
    Files.writeString(node.data().resolve("FORMAT"), "quorate-data-directory 1\n");
    var before = hashes(node.data());

    assertRefusesToStart(EARLIER, node);

    assertEquals(before, hashes(node.data()));
  }

  @Test
  void aRepositoryInAnEarlierFormatIsRefusedUntouched() throws IOException {
    var repository = FIXTURES.unpack("repository", temp);
    Files.writeString(repository.resolve("FORMAT"), "quorate-backup-repository 1\n");
    var before = hashes(repository);
    var location = repository.toString();

    cluster.start("n1");
    for (var result :
        List.of(
            InProcessCli.run("backup", "verify", location),
            InProcessCli.run("backup", "create", location, "--endpoints", member.address()))) {
      assertTrue(result.err().contains(EARLIER), result::toString);
    }

    assertEquals(before, hashes(repository));
  }

  private static Map<Path, String> hashes(Path directory) throws IOException {
    var hashes = new TreeMap<Path, String>();
    try (var paths = Files.walk(directory)) {
      for (var path : paths.toList()) {
        hashes.put(path, Files.isDirectory(path) ? "" : Repository.hash(Files.readAllBytes(path)));
      }
    }
    return hashes;
  }

  @Test
  void aMirrorRefusesNewerFiles() throws IOException {
    var mirror = FIXTURES.isolatedMirror(cluster, "mirror");
    var record = mirror.data().resolve("mirror/mirror.json");
    assertMirrorRefuses(mirror, record, withNewerFormat(record));

    var promoted = FIXTURES.isolatedMirror(cluster, "promoted-mirror");
    var promotion = promoted.data().resolve("mirror-promotion");
    var content = Files.readAllBytes(promotion);
    content[0] = NEWER;
    assertMirrorRefuses(promoted, promotion, content);
  }

  private static void assertMirrorRefuses(ClusterNode mirror, Path file, byte[] content)
      throws IOException {
    Files.write(file, content);
    assertRefusesToStart("newer Quorate", mirror);
    assertArrayEquals(content, Files.readAllBytes(file));
  }

  @Test
  void aNewerCopyOfThePolicyIsNotTrusted() throws IOException {
    var data = FIXTURES.unpack("member", temp);
    var group = DataDirectory.readEnteredGroup(data).orElseThrow().groupId();
    var file = DataDirectory.groupDirectory(data, group).authPolicy();
    var content = Files.readAllBytes(file);
    content[3] = NEWER;
    Files.write(file, withChecksum(content, ByteOrder.BIG_ENDIAN));

    assertEquals(Optional.empty(), new AuthPolicyStore(() -> Optional.of(file), true).current());
  }

  @Test
  void aNewerArchiveSegmentOrCatalogEntryIsRefused() throws IOException {
    var repository = FIXTURES.unpack("repository", temp);
    var store = BackupStore.open(repository.toString(), null, ProgressListener.NONE);
    var archive = store.archive();
    var old = archive.list(archive.groups().getFirst()).getFirst();
    var segment = archive.read(old).toBuilder().setFormat(NEWER).build().toByteArray();
    var name = old.name().replace(old.hash(), Repository.hash(segment));
    Files.write(repository.resolve(name), segment);
    var newer = SegmentInfo.parse(name, segment.length).orElseThrow();
    assertRefused("use a newer version", () -> archive.read(newer));

    try (var entries = Files.list(repository.resolve("catalog"))) {
      var entry = withNewerFormat(entries.findFirst().orElseThrow());
      Files.write(
          repository.resolve("catalog/0000000099." + Repository.hash(entry) + ".json"), entry);
    }
    assertRefused("use a newer version", () -> new BackupFinder(store).newest());
  }

  @Test
  void aNewerCursorPageTokenOrExportIsRefused() throws IOException {
    cluster.start("n1");
    var stored = Base64.getUrlDecoder().decode(FIXTURES.value("watch-cursor"));
    stored[0] = NEWER;
    var cursor = withChecksum(stored, ByteOrder.LITTLE_ENDIAN);
    var watch = member.client().kv().watch("greeting");
    var text = Base64.getUrlEncoder().withoutPadding().encodeToString(cursor);
    assertRefused("newer release", () -> watch.resumeAfter(text).open().close());

    var page = HexFormat.of().parseHex(FIXTURES.value("scan-page"));
    page[0] = NEWER;
    assertRefused(
        "unknown format", () -> FixtureWriter.scan(member.address(), ByteString.copyFrom(page)));

    var export =
        Files.write(temp.resolve("books.jsonl"), withNewerFormat(FIXTURES.file("books.jsonl")));
    var result =
        InProcessCli.run(
            "doc", "import", "books", export.toString(), "--endpoints", member.address());
    assertTrue(result.err().contains("the export has format " + NEWER), result::toString);
    assertEquals(List.of(), member.client().collections());
  }

  /** Returns the content of a JSON file whose first field is its format, with a newer format. */
  private static byte[] withNewerFormat(Path file) throws IOException {
    return Files.readString(file).replaceFirst("\\d+", "" + NEWER).getBytes(UTF_8);
  }

  /** Updates the CRC32C in the last four bytes. */
  private static byte[] withChecksum(byte[] content, ByteOrder order) {
    int end = content.length - Integer.BYTES;
    var crc = new CRC32C();
    crc.update(content, 0, end);
    ByteBuffer.wrap(content).order(order).putInt(end, (int) crc.getValue());
    return content;
  }

  private static void assertRefusesToStart(String expected, ClusterNode node) {
    var refusal = node.startExpectingFailure().toString();
    assertTrue(refusal.contains(expected), refusal);
  }

  private static void assertRefused(String expected, Executable call) {
    var refusal = assertThrows(RuntimeException.class, call).toString();
    assertTrue(refusal.contains(expected), refusal);
  }
}
