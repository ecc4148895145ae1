package io.quorate.kv;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import io.quorate.command.Bytes;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One bucket of the {@link HeaderTable}: a slotted page of native memory that stores items of up to
 * 255 bytes. The slots, {@code tag:1 itemSize:1}, grow from the start of the page. The items grow
 * from its end, in the same order and without gaps. A tag is one byte of the key's hash, so a
 * lookup rarely reads an item other than the matching one.
 *
 * <p>Not thread-safe.
 */
final class HeaderPage {
  static final int BYTES = 4096;
  private static final int SLOT_BYTES = 2;

  /** An item and the offsets of its slot and its bytes, which are valid until the page changes. */
  record Found(int slot, int offset, Bytes item) {}

  private final MemorySegment chunk;
  private final int start;
  private int slotsEnd;
  private int itemsStart = BYTES;

  /** The number of low bits in which the hashes of all of this page's keys agree. */
  int depth;

  /** Whether a key of this page has ever been left out for lack of room. */
  boolean overflowed;

  /** Creates an empty page at offset {@code start} of a chunk of memory. */
  HeaderPage(MemorySegment chunk, int start) {
    this.chunk = chunk;
    this.start = start;
  }

  /** Returns the item that has the given tag and prefix, or null if there is none. */
  @Nullable Found find(byte tag, Bytes prefix) {
    byte[] slots = read(0, slotsEnd);
    int offset = BYTES;
    for (int slot = 0; slot < slots.length; slot += SLOT_BYTES) {
      int size = Byte.toUnsignedInt(slots[slot + 1]);
      offset -= size;
      if (slots[slot] == tag) {
        Bytes item = Bytes.wrap(read(offset, size));
        if (item.startsWith(prefix)) {
          return new Found(slot, offset, item);
        }
      }
    }
    return null;
  }

  boolean hasRoomFor(Bytes item) {
    return slotsEnd + SLOT_BYTES + item.size() <= itemsStart;
  }

  /** Adds an item for which the page has room. */
  void add(byte tag, Bytes item) {
    write(slotsEnd, new byte[] {tag, (byte) item.size()});
    slotsEnd += SLOT_BYTES;
    itemsStart -= item.size();
    write(itemsStart, item.array());
  }

  /** Replaces an item with one of the same size and tag. */
  void overwrite(Found old, Bytes item) {
    write(old.offset(), item.array());
  }

  void remove(Found old) {
    remove(old.slot(), old.offset(), old.item().size());
  }

  private void remove(int slot, int offset, int size) {
    slotsEnd -= SLOT_BYTES;
    move(slot + SLOT_BYTES, slot, slotsEnd - slot);
    move(itemsStart, itemsStart + size, offset - itemsStart);
    itemsStart += size;
  }

  /** Removes the item that was added first. The page must not be empty. */
  void removeOldest() {
    int size = Byte.toUnsignedInt(read(0, SLOT_BYTES)[1]);
    remove(0, BYTES - size, size);
  }

  /** Empties the page and returns its items, oldest first. */
  List<Bytes> removeAll() {
    var items = new ArrayList<Bytes>(slotsEnd / SLOT_BYTES);
    byte[] slots = read(0, slotsEnd);
    int offset = BYTES;
    for (int slot = 0; slot < slots.length; slot += SLOT_BYTES) {
      int size = Byte.toUnsignedInt(slots[slot + 1]);
      offset -= size;
      items.add(Bytes.wrap(read(offset, size)));
    }
    slotsEnd = 0;
    itemsStart = BYTES;
    return items;
  }

  private byte[] read(int offset, int size) {
    byte[] bytes = new byte[size];
    MemorySegment.copy(chunk, JAVA_BYTE, (long) start + offset, bytes, 0, size);
    return bytes;
  }

  private void write(int offset, byte[] bytes) {
    MemorySegment.copy(bytes, 0, chunk, JAVA_BYTE, (long) start + offset, bytes.length);
  }

  private void move(int from, int to, int size) {
    MemorySegment.copy(chunk, (long) start + from, chunk, (long) start + to, size);
  }
}
