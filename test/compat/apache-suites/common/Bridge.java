package suites;

import java.lang.reflect.*;
import java.util.*;

/**
 * Passes the calls of replaced methods (see {@link MethodReplacer}) to the suite's class StandIns.
 *
 * <p>If a whole class is replaced, StandIns.create makes a stand-in for each instance. Calls go to the stand-in's
 * method of the same name, and StandIns.convert adapts their results. Single methods go to StandIns.replace.
 */
public class Bridge {
  static final String STAND_IN_FIELD = "standIn";

  /** The first internal part of Apache's server that the current test asked for and that has no stand-in. */
  static volatile String missing;

  /** Records the part for the test's result, even if the error is never thrown or the test catches it. */
  static Error needsInternals(String part) {
    if (missing == null) missing = part;
    return new Error("needs internals: " + part);
  }

  /** The body of every replaced method. `self` is null for a static method. */
  public static Object call(Object self, String owner, String name, Object[] args, Class<?> resultType) throws Throwable {
    Field field = self == null ? null : standInField(self.getClass());
    if (field == null) return StandIns.replace(owner + "." + name, self, args);
    if (!name.equals("<init>")) return invoke(field.get(self), owner, name, args, resultType);
    field.set(self, StandIns.create(owner, args));
    return null;
  }

  private static Field standInField(Class<?> type) {
    return Arrays.stream(type.getFields()).filter(field -> field.getName().equals(STAND_IN_FIELD)).findAny().orElse(null);
  }

  /** A stand-in's method may leave out trailing parameters. */
  private static Object invoke(Object standIn, String owner, String name, Object[] args, Class<?> resultType) throws Throwable {
    for (Method method : standIn.getClass().getDeclaredMethods()) {
      if (!method.getName().equals(name) || method.getParameterCount() > args.length) continue;
      try {
        Object result = method.invoke(standIn, Arrays.copyOf(args, method.getParameterCount()));
        return as(resultType, StandIns.convert(resultType, result));
      } catch (InvocationTargetException error) {
        throw error.getCause();
      }
    }
    throw needsInternals(owner + "." + name);
  }

  /** Presents a stand-in as an interface or as a replaced class. */
  @SuppressWarnings("unchecked")
  static <T> T as(Class<T> type, Object standIn) {
    if (standIn == null || type.isPrimitive() || type == Void.class || type.isInstance(standIn)) return (T) standIn;
    if (type.isInterface()) {
      return (T) Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
        if (method.getDeclaringClass() == Object.class) return method.invoke(standIn, args);
        Object[] given = args == null ? new Object[0] : args;
        return invoke(standIn, type.getSimpleName(), method.getName(), given, method.getReturnType());
      });
    }
    try {
      T instance = allocate(type);
      type.getField(STAND_IN_FIELD).set(instance, standIn);
      return instance;
    } catch (ReflectiveOperationException notReplaced) {
      throw needsInternals(type.getName());
    }
  }

  static Object standInOf(Object instance) throws ReflectiveOperationException {
    return instance.getClass().getField(STAND_IN_FIELD).get(instance);
  }

  /** Creates an instance without running a constructor. */
  static <T> T allocate(Class<T> type) throws ReflectiveOperationException {
    Field unsafe = sun.misc.Unsafe.class.getDeclaredField("theUnsafe");
    unsafe.setAccessible(true);
    return type.cast(((sun.misc.Unsafe) unsafe.get(null)).allocateInstance(type));
  }
}
