package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the rows of a two-dimensional array in NumPy's .npy format, versions 1 to 3, as specified
 * in the documentation of {@code numpy.lib.format}. Not thread-safe.
 */
final class NpyVectorReader implements DocumentSource {
  private static final String MAGIC = "\u0093NUMPY";
  private static final int MAX_HEADER_BYTES = 65_535;
  private static final Pattern TYPE = Pattern.compile("'descr': *'([<>|])(f[248]|[iu]1)'");
  private static final Pattern SHAPE =
      Pattern.compile("'shape': *\\((\\d{1,18}), *([1-9]\\d{0,3}),? *\\)");

  private final String name;
  private final InputStream in;
  private final ByteOrder order;
  private final String type;
  private final long rows;
  private final int dimension;
  private long row;

  NpyVectorReader(String name, InputStream in) throws IOException {
    this.name = name;
    this.in = in;
    var header = readHeader();
    var descr = find(TYPE, header, "must hold float16, float32, float64, int8 or uint8");
    var shape = find(SHAPE, header, "must hold a two-dimensional array with one vector per row");
    if (!header.matches("(?s).*'fortran_order': *False.*")) {
      throw invalid("is in Fortran order; save numpy.ascontiguousarray(array) instead");
    }
    order = descr.group(1).equals(">") ? ByteOrder.BIG_ENDIAN : ByteOrder.LITTLE_ENDIAN;
    type = descr.group(2);
    rows = Long.parseLong(shape.group(1));
    dimension = Integer.parseInt(shape.group(2));
  }

  private String readHeader() throws IOException {
    if (!text(in.readNBytes(MAGIC.length())).equals(MAGIC)) throw invalid("is not a .npy file");
    var version = read(2, "its header").get();
    var size = read(version == 1 ? 2 : 4, "its header").order(ByteOrder.LITTLE_ENDIAN);
    var length = version == 1 ? Short.toUnsignedInt(size.getShort()) : size.getInt();
    if (version < 1 || version > 3 || length < 0 || length > MAX_HEADER_BYTES) {
      throw invalid("has an unsupported header (version %d, %d bytes)".formatted(version, length));
    }
    return text(read(length, "its header").array());
  }

  private Matcher find(Pattern pattern, String header, String requirement) {
    var matcher = pattern.matcher(header);
    if (!matcher.find()) throw invalid(requirement + "; found " + header.strip());
    return matcher;
  }

  @Override
  public Optional<Item> next() throws IOException {
    if (row == rows) {
      if (in.read() >= 0) throw invalid("has more data after its " + rows + " rows");
      return Optional.empty();
    }
    var bytes = read(dimension * (type.charAt(1) - '0'), "row " + row).order(order);
    var vector = new float[dimension];
    for (var i = 0; i < dimension; i++) {
      vector[i] =
          switch (type) {
            case "f2" -> Float.float16ToFloat(bytes.getShort());
            case "f4" -> bytes.getFloat();
            case "f8" -> (float) bytes.getDouble();
            case "i1" -> bytes.get();
            default -> Byte.toUnsignedInt(bytes.get());
          };
    }
    row++;
    return Optional.of(Item.of(vector));
  }

  @Override
  public String position() {
    return name + ": row " + (row - 1);
  }

  private ByteBuffer read(int length, String what) throws IOException {
    var bytes = in.readNBytes(length);
    if (bytes.length < length) throw invalid("ends within " + what);
    return ByteBuffer.wrap(bytes);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  private CommandFailure invalid(String problem) {
    return CommandFailure.usage(name + " " + problem);
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
