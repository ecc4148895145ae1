package io.quorate.server.grpc;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import io.quorate.server.rpc.ReplyTail;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Iterator;

/** Sends a protobuf message, or the result of {@link #concat}. */
enum ResponseMarshaller implements MethodDescriptor.Marshaller<Object> {
  INSTANCE;

  /** A marshaller needs its prototype only to parse, and so can send any message. */
  private static final MethodDescriptor.Marshaller<Message> MESSAGES =
      ProtoUtils.marshaller(Empty.getDefaultInstance());

  @Override
  public InputStream stream(Object response) {
    return response instanceof InputStream encoded ? encoded : MESSAGES.stream((Message) response);
  }

  @Override
  public Object parse(InputStream stream) {
    throw new UnsupportedOperationException("a server does not parse responses");
  }

  static ByteBuffer encode(FieldDescriptor field, Message element) {
    byte[] bytes = new byte[CodedOutputStream.computeMessageSize(field.getNumber(), element)];
    try {
      CodedOutputStream.newInstance(bytes).writeMessage(field.getNumber(), element);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return ByteBuffer.wrap(bytes);
  }

  /** Returns a message with its tail. The tail is freed as gRPC copies it, so one copy remains. */
  static InputStream concat(Message head, ReplyTail tail, Runnable disconnect) {
    return new Concatenation(head, tail, disconnect);
  }

  private static final class Concatenation extends InputStream implements KnownLength {
    private final ReplyTail tail;
    private final Iterator<ByteBuffer> buffers;
    private ByteBuffer current;
    private int remaining;

    Concatenation(Message head, ReplyTail tail, Runnable disconnect) {
      this.tail = tail;
      this.buffers = tail.beginSending(disconnect).iterator();
      this.current = ByteBuffer.wrap(head.toByteArray());
      this.remaining = Math.toIntExact(current.remaining() + tail.bytes());
    }

    @Override
    public int available() {
      return remaining;
    }

    @Override
    public int read() {
      byte[] single = new byte[1];
      return read(single, 0, 1) < 0 ? -1 : single[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) {
      if (remaining == 0) {
        return -1;
      }
      if (!current.hasRemaining()) {
        if (current.isDirect()) {
          tail.freeFirst();
        }
        current = buffers.next();
      }
      int count = Math.min(length, current.remaining());
      current.get(target, offset, count);
      remaining -= count;
      return count;
    }
  }
}
