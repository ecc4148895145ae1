package io.quorate.command;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Operation;
import java.util.List;

/**
 * Removes the protobuf fields that this version does not know from a client's operation. They must
 * never reach the log, because nodes of different versions would interpret the entry differently.
 */
public final class UnknownFields {
  private UnknownFields() {}

  /** Returns whether an operation that {@link OperationValidator} has normalized has any. */
  static boolean existIn(Operation operation) {
    // Reflection is slow, so visit only the kind that is set, and avoid it entirely for puts.
    // A test compares these shortcuts with the descriptors.
    if (!operation.getUnknownFields().isEmpty()) {
      return true;
    }
    if (operation.hasPut()) {
      return !operation.getPut().getUnknownFields().isEmpty()
          || !operation.getPut().getPrecondition().getUnknownFields().isEmpty();
    }
    var kind = Operation.getDescriptor().findFieldByNumber(operation.getKindCase().getNumber());
    return kind != null && existInMessage((Message) operation.getField(kind));
  }

  /** Returns whether a message, or any message that it contains, has unknown fields. */
  public static boolean existInMessage(Message message) {
    if (message instanceof Operation step) {
      return existIn(step);
    }
    // Documents can be large, and DocumentValidator has already rebuilt them.
    if (message instanceof Document) {
      return false;
    }
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        for (Object child : values(message, field)) {
          if (existInMessage((Message) child)) {
            return true;
          }
        }
      }
    }
    return !message.getUnknownFields().isEmpty();
  }

  private static List<?> values(Message message, FieldDescriptor field) {
    if (field.isRepeated()) {
      return (List<?>) message.getField(field);
    }
    return message.hasField(field) ? List.of(message.getField(field)) : List.of();
  }

  static Operation discard(Operation operation) {
    try {
      return DiscardUnknownFieldsParser.wrap(Operation.parser())
          .parseFrom(operation.toByteString());
    } catch (InvalidProtocolBufferException e) {
      throw new InvalidCommandException("cannot decode the operation: " + e.getMessage());
    }
  }
}
