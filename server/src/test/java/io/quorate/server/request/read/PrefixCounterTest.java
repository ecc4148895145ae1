package io.quorate.server.request.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.proto.v1.PrefixUsage;
import io.quorate.proto.v1.Usage;
import io.quorate.proto.v1.UsageRequest;
import io.quorate.server.api.RequestException;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PrefixCounterTest {
  private final NavigableMap<String, Long> keys = new TreeMap<>();

  @Test
  void findsTheLargestPrefixesWhereverThePagesEnd() {
    var random = new Random(1);
    for (int i = 0; i < 500; i++) {
      var key = new StringBuilder("/");
      random.ints(random.nextInt(8), 0, 4).forEach(c -> key.append("ab/:".charAt(c)));
      keys.put(key.toString(), 1L + random.nextInt(1_000_000));
    }
    // Of the prefixes with the same keys, and thus the same size, the longest is put last.
    var expected = new TreeMap<Long, PrefixUsage>(Comparator.reverseOrder());
    for (String key : keys.keySet()) {
      for (int end = 1; end <= key.length(); end++) {
        String prefix = key.substring(0, end);
        if (prefix.matches(".*[/:]")) {
          var sizes = keys.subMap(prefix, prefix + "z").values();
          long bytes = sizes.stream().mapToLong(Long::longValue).sum();
          expected.put(
              bytes,
              PrefixUsage.newBuilder()
                  .setPrefix(ByteString.copyFromUtf8(prefix))
                  .setCount(sizes.size())
                  .setBytes(bytes)
                  .build());
        }
      }
    }
    for (boolean oneKeyPerPage : List.of(false, true)) {
      var request = UsageRequest.newBuilder().setLimit(100);
      Usage usage;
      do {
        usage = page(request, oneKeyPerPage);
      } while (!request.setPage(usage.getNextPage()).getPage().isEmpty());
      assertEquals(keys.size(), usage.getCount());
      assertEquals(expected.values().stream().limit(100).toList(), usage.getPrefixesList());
    }
  }

  @Test
  void honorsTheDepthAndTheDelimiters() {
    List.of("a-b-1", "a-b-2", "a-c", "x/y").forEach(key -> keys.put(key, 10L));
    Usage usage = page(UsageRequest.newBuilder().setDepth(1).setDelimiters("-"), false);
    assertEquals(
        List.of("a-", "x/y"),
        usage.getPrefixesList().stream().map(row -> row.getPrefix().toStringUtf8()).toList());
  }

  @Test
  void aTokenCannotLeaveItsPrefixOrChangeItsRequest() {
    List.of("b/1", "b/2").forEach(key -> keys.put(key, 10L));
    var request = UsageRequest.newBuilder().setPrefix(ByteString.copyFromUtf8("b/"));
    ByteString token = page(request, true).getNextPage();
    byte[] forged = token.toByteArray();
    forged[Integer.BYTES + Short.BYTES] = 'a';
    for (var invalid :
        List.of(
            request.clone().setPage(ByteString.copyFrom(forged)),
            request.clone().setPage(token.substring(0, 9)),
            request.clone().setPage(token).setDepth(1),
            request.clone().setLimit(101))) {
      assertThrows(RequestException.class, () -> page(invalid, true));
    }
  }

  private Usage page(UsageRequest.Builder request, boolean oneKey) {
    var counter = new PrefixCounter(request.build(), () -> oneKey);
    for (var key : keys.tailMap(counter.start().utf8()).entrySet()) {
      if (!counter.visit(Bytes.utf8(key.getKey()), key.getValue())) {
        break;
      }
    }
    return counter.finish();
  }
}
