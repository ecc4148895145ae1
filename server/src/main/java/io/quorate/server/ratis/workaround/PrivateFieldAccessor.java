package io.quorate.server.ratis.workaround;

import java.lang.reflect.Field;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Reads and replaces private fields of Ratis by reflection. This is the last resort where Ratis
 * offers neither a setting nor a method.
 */
public final class PrivateFieldAccessor {
  private PrivateFieldAccessor() {}

  /**
   * Returns the current value of a private field.
   *
   * @throws IllegalStateException if this version of Ratis has no such field
   */
  public static @Nullable Object read(Object owner, Class<?> type, String name) {
    try {
      Field field = type.getDeclaredField(name);
      field.setAccessible(true);
      return field.get(owner);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("unsupported Ratis version: cannot access field " + name, e);
    }
  }

  /**
   * Returns the value of a non-null private field that is declared by the owner's runtime class.
   */
  public static Object of(Object owner, String name) {
    return Objects.requireNonNull(read(owner, owner.getClass(), name));
  }

  /**
   * Replaces the value of a private field with the result of applying a function to it.
   *
   * @param type the class that declares the field, whose value must be of type {@code T}
   * @throws IllegalStateException if this version of Ratis has no such field
   */
  @SuppressWarnings("unchecked")
  public static <T> void replace(
      Object owner, Class<?> type, String name, UnaryOperator<T> replacement) {
    try {
      Field field = type.getDeclaredField(name);
      field.setAccessible(true);
      field.set(owner, replacement.apply((T) field.get(owner)));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("unsupported Ratis version: cannot access field " + name, e);
    }
  }
}
