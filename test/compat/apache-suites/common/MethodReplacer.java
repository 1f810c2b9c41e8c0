package suites;

import java.io.*;
import java.nio.file.*;
import java.util.*;
import org.objectweb.asm.*;
import org.objectweb.asm.commons.*;

/**
 * `MethodReplacer LIST DIR` writes copies of Apache's classes whose methods call {@link Bridge} instead of their own
 * code. Each line of the list names a class, and then methods as `NAME` or `NAME/PARAMETER-COUNT`. Without methods,
 * all constructors and instance methods are replaced.
 */
public class MethodReplacer extends ClassVisitor implements Opcodes {
  private static final Method BRIDGE_CALL = Method.getMethod("Object call(Object, String, String, Object[], Class)");

  private final String simpleName;
  private final List<String> methods;

  private MethodReplacer(ClassWriter writer, String className, List<String> methods) {
    super(ASM9, writer);
    // The class of a Scala object ends with a dollar sign.
    this.simpleName = className.replaceAll(".*\\.|\\$$", "");
    this.methods = methods;
  }

  public static void main(String[] args) throws IOException {
    for (String line : Files.readAllLines(Path.of(args[0]))) {
      if (line.isBlank() || line.startsWith("#")) continue;
      List<String> words = List.of(line.split(" +"));
      String className = words.get(0);
      String file = className.replace('.', '/') + ".class";
      ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
      try (InputStream original = ClassLoader.getSystemResourceAsStream(file)) {
        if (original == null) throw new FileNotFoundException("the jars have no class " + className);
        new ClassReader(original).accept(new MethodReplacer(writer, className, words.subList(1, words.size())), 0);
      }
      Path target = Path.of(args[1], file);
      Files.createDirectories(target.getParent());
      Files.write(target, writer.toByteArray());
    }
  }

  @Override public MethodVisitor visitMethod(int access, String name, String descriptor, String signature, String[] thrown) {
    // They would read fields that no constructor has set.
    if (methods.isEmpty() && Set.of("toString", "hashCode", "equals").contains(name)) return null;
    MethodVisitor copy = super.visitMethod(access, name, descriptor, signature, thrown);
    if (!isReplaced(access, name, descriptor)) return copy;
    writeBridgeCall(new GeneratorAdapter(copy, access, name, descriptor));
    return null;
  }

  @Override public void visitEnd() {
    if (methods.isEmpty()) super.visitField(ACC_PUBLIC, Bridge.STAND_IN_FIELD, "Ljava/lang/Object;", null, null);
  }

  private boolean isReplaced(int access, String name, String descriptor) {
    if ((access & ACC_ABSTRACT) != 0) return false;
    // Scala compiles default arguments to methods.
    if (methods.isEmpty()) return (access & ACC_STATIC) == 0 && !name.contains("$default$");
    return methods.contains(name) || methods.contains(name + "/" + Type.getArgumentCount(descriptor));
  }

  private void writeBridgeCall(GeneratorAdapter code) {
    Type result = code.getReturnType();
    boolean isVoid = result.getSort() == Type.VOID;
    code.visitCode();
    if (code.getName().equals("<init>")) {
      code.loadThis();
      code.invokeConstructor(Type.getType(Object.class), Method.getMethod("void <init>()"));
    }
    if ((code.getAccess() & ACC_STATIC) != 0) code.visitInsn(ACONST_NULL);
    else code.loadThis();
    code.push(simpleName);
    code.push(code.getName());
    code.loadArgArray();
    code.push(isVoid ? Type.getType(Void.class) : result);
    code.invokeStatic(Type.getType(Bridge.class), BRIDGE_CALL);
    if (isVoid) code.pop();
    else code.unbox(result);
    code.returnValue();
    code.endMethod();
  }
}
