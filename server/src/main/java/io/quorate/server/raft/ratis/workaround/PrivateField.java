package io.quorate.server.raft.ratis.workaround;

import java.lang.reflect.Field;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The last way into Ratis, where it has neither a setting nor a method. */
public final class PrivateField {
  private PrivateField() {}

  /**
   * The present value.
   *
   * @throws IllegalStateException after an upgrade of Ratis that has no such field
   */
  public static @Nullable Object read(Object owner, Class<?> type, String name) {
    try {
      Field field = type.getDeclaredField(name);
      field.setAccessible(true);
      return field.get(owner);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of Ratis is not the one that is mended", e);
    }
  }

  /** As {@link #read}, of a field that the owner's own class declares and that is never null. */
  public static Object of(Object owner, String name) {
    return Objects.requireNonNull(read(owner, owner.getClass(), name));
  }

  /**
   * Puts another value in the place of the present one.
   *
   * @param type declares the field; the value must be of type T
   * @throws IllegalStateException after an upgrade of Ratis that has no such field
   */
  @SuppressWarnings("unchecked")
  public static <T> void replace(
      Object owner, Class<?> type, String name, UnaryOperator<T> replacement) {
    try {
      Field field = type.getDeclaredField(name);
      field.setAccessible(true);
      field.set(owner, replacement.apply((T) field.get(owner)));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of Ratis is not the one that is mended", e);
    }
  }
}
