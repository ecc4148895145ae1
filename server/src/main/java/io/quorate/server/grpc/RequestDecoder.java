package io.quorate.server.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.quorate.command.DecodedSizeEstimator;
import io.quorate.command.Limits;
import io.quorate.proto.WritePriority;
import io.quorate.proto.v1.ClientFrame;
import io.quorate.proto.v1.Request;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.admission.Ticket;
import io.quorate.server.api.Priority;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reserves memory for a client request before decoding it. gRPC's default marshaller would decode
 * the request without any memory check, and a 4 MiB message can need more than 100 MiB of heap.
 */
final class RequestDecoder {
  /**
   * The maximum number of Java objects that decoding one request may create. Valid requests stay
   * below this limit, because the number of metadata values is limited and each value needs at most
   * four objects.
   */
  private static final int MAX_OBJECTS = 500_000;

  private static final int MAX_URGENT_BYTES = 1024;

  /** A marshaller that passes messages to the service without decoding them. */
  static final MethodDescriptor.Marshaller<ByteString> ENCODED =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(ByteString message) {
          return message.newInput();
        }

        @Override
        public ByteString parse(InputStream in) {
          try {
            if (!(in instanceof KnownLength)) {
              return ByteString.readFrom(in);
            }
            byte[] bytes = new byte[in.available()];
            return UnsafeByteOperations.unsafeWrap(bytes, 0, in.readNBytes(bytes, 0, bytes.length));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };

  private RequestDecoder() {}

  /**
   * Reserves memory for a message and decodes it.
   *
   * @param type any instance of the message type
   * @throws RequestException if the message is malformed, too large or out of range, or memory is
   *     short
   */
  // The cast is safe, because a message's parser returns messages of the same type.
  @SuppressWarnings("unchecked")
  static <T extends Message> T decode(
      ByteString encoded, T type, Ticket ticket, RequestMemoryLimiter.Reservation memory) {
    try {
      long objects = scan(type, encoded);
      if (objects > MAX_OBJECTS) {
        throw RequestException.tooLarge(
            "request has %d fields and values, but at most %d are allowed; split it into smaller requests"
                .formatted(objects, MAX_OBJECTS));
      }
      long bytes = 2L * encoded.size() + objects * DecodedSizeEstimator.OBJECT_BYTES;
      ticket.reserve(memory, bytes, () -> priority(encoded, type));
      return (T) type.getParserForType().parseFrom(encoded);
    } catch (IOException e) {
      throw malformed(e);
    }
  }

  /** Checks the range of the numbers in a request that gRPC has already decoded. */
  static void checkRanges(Message request) {
    try {
      var _ = scan(request, request.toByteString());
    } catch (IOException e) {
      throw malformed(e);
    }
  }

  private static long scan(Message type, ByteString encoded) throws IOException {
    return DecodedSizeEstimator.objects(
        type.getDescriptorForType(), encoded.newCodedInput(), RequestDecoder::checkRange);
  }

  /** Rejects an unsigned number that would be negative in Java, unless it is an opaque ID. */
  private static void checkRange(FieldDescriptor field, long value) {
    long max = field.getType() == FieldDescriptor.Type.UINT32 ? Integer.MAX_VALUE : Long.MAX_VALUE;
    if ((value < 0 || value > max)
        && (field.getType() == FieldDescriptor.Type.UINT32
            || field.getType() == FieldDescriptor.Type.UINT64)
        && field.getFile().getPackage().equals("quorate.v1")
        && !field.getFullName().equals("quorate.v1.Request.id")) {
      throw RequestException.invalid(
          Limits.outOfRange(field.getName(), 0, max, Long.toUnsignedString(value)));
    }
  }

  /** Returns the next encoded request of a {@link ClientFrame}, or null at the end of the frame. */
  static @Nullable ByteString nextRequest(CodedInputStream frame) {
    try {
      return seek(frame, ClientFrame.REQUESTS_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED)
          ? frame.readBytes()
          : null;
    } catch (IOException e) {
      throw malformed(e);
    }
  }

  /** Visits the IDs that a {@link ClientFrame} cancels, without decoding its requests. */
  static void forEachCanceledId(ByteString frame, LongConsumer action) {
    try {
      CodedInputStream in = frame.newCodedInput();
      while (seek(in, ClientFrame.CANCELED_IDS_FIELD_NUMBER, WireFormat.WIRETYPE_VARINT)) {
        action.accept(in.readUInt64());
      }
    } catch (IOException e) {
      throw malformed(e);
    }
  }

  /** Classifies a small write that obtains or renews a lease as urgent. */
  static Priority priority(ByteString encoded, Message type) {
    try {
      Message request =
          encoded.size() > MAX_URGENT_BYTES ? type : type.getParserForType().parseFrom(encoded);
      return (request instanceof Request inFrame ? inFrame.getWrite() : request)
                  instanceof WriteRequest write
              && WritePriority.of(write.getOperation()) == WritePriority.URGENT
          ? Priority.URGENT
          : Priority.NORMAL;
    } catch (IOException malformed) {
      return Priority.NORMAL;
    }
  }

  /** Returns the ID of an encoded {@link Request} without decoding the rest. */
  static long id(ByteString request) {
    try {
      CodedInputStream in = request.newCodedInput();
      return seek(in, Request.ID_FIELD_NUMBER, WireFormat.WIRETYPE_VARINT) ? in.readUInt64() : 0;
    } catch (IOException e) {
      throw malformed(e);
    }
  }

  private static boolean seek(CodedInputStream in, int field, int wireType) throws IOException {
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) == field
          && WireFormat.getTagWireType(tag) == wireType) {
        return true;
      }
      in.skipField(tag);
    }
    return false;
  }

  private static RequestException malformed(IOException cause) {
    return RequestException.invalid("request is malformed: " + cause.getMessage());
  }
}
