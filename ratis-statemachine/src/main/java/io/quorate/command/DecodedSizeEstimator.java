package io.quorate.command;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.function.ObjLongConsumer;

/**
 * Estimates how much heap a protobuf message will need, without decoding it. The encoded size is a
 * poor guide: a null in a list takes 2 bytes on the wire but more than 40 on the heap.
 */
public final class DecodedSizeEstimator {
  /**
   * The estimated heap bytes for each decoded protobuf message or string, including the copy that
   * is made when it is validated or converted to JSON.
   */
  public static final int OBJECT_BYTES = 96;

  /**
   * The maximum nesting depth of a message. No valid request reaches it. It is below protobuf's
   * limit of 100, so that the leader can parse any request within the frame that forwards it.
   */
  public static final int MAX_DEPTH = 90;

  /**
   * The number of heap objects assumed for each unknown protobuf field, which is stored as a map
   * entry with several lists.
   */
  private static final int OBJECTS_PER_UNKNOWN_FIELD = 4;

  private DecodedSizeEstimator() {}

  /**
   * Counts the objects that decoding the rest of the input would create, without creating them.
   *
   * @throws IOException if the input is malformed
   */
  public static long objects(Descriptor type, CodedInputStream in) throws IOException {
    return objects(type, in, (_, _) -> {});
  }

  /** Also passes each integer, boolean and enum value to a visitor, unless it is packed. */
  public static long objects(
      Descriptor type, CodedInputStream in, ObjLongConsumer<FieldDescriptor> varints)
      throws IOException {
    return objects(type, in, varints, 0);
  }

  private static long objects(
      Descriptor type, CodedInputStream in, ObjLongConsumer<FieldDescriptor> varints, int depth)
      throws IOException {
    if (depth > MAX_DEPTH) {
      throw new InvalidProtocolBufferException(
          "messages are nested more than " + MAX_DEPTH + " levels deep");
    }
    long objects = 1;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      int wireType = WireFormat.getTagWireType(tag);
      boolean delimited = wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED;
      if (wireType == WireFormat.WIRETYPE_START_GROUP
          || wireType == WireFormat.WIRETYPE_END_GROUP) {
        throw new InvalidProtocolBufferException("protobuf groups are not supported");
      } else if (field == null
          || (wireType != field.getLiteType().getWireType()
              && !(delimited && field.isPackable()))) {
        in.skipField(tag);
        objects += OBJECTS_PER_UNKNOWN_FIELD;
      } else if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        int outer = in.pushLimit(in.readRawVarint32());
        objects += objects(field.getMessageType(), in, varints, depth + 1);
        in.popLimit(outer);
      } else if (wireType == WireFormat.WIRETYPE_VARINT) {
        varints.accept(field, in.readRawVarint64());
      } else {
        in.skipField(tag);
        objects += delimited ? 1 : 0;
      }
    }
    return objects;
  }
}
