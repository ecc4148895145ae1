package io.quorate.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.Seeds;
import io.quorate.command.Bytes;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class RecordHeaderTest {
  @Test
  void decodesFieldsOfEveryLength() {
    Seeds.check(
        1000,
        random -> {
          ByteBuffer fields = ByteBuffer.allocate(KvRecord.HEADER);
          while (fields.hasRemaining()) {
            fields.putLong(random.nextLong() >>> random.nextInt(Long.SIZE));
          }
          var expected =
              new RecordHeader(Bytes.wrap(fields.array()), random.nextInt(Integer.MAX_VALUE));
          assertEquals(
              expected,
              RecordHeader.decode(
                  RecordHeader.encode(Bytes.utf8("key"), expected.header(), expected.recordSize()),
                  3));
        });
  }
}
