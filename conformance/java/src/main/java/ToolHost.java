import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.function.Consumer;
import java.util.stream.StreamSupport;

/**
 * Runs Kafka's command line tools one after the other in this JVM, each by its own main method, so that not each of
 * them pays for the start of a JVM. Reads lines {"tool": CLASS, "args": […], "input": TEXT} from stdin, and answers each
 * with a line {"code": EXIT CODE, "stdout": TEXT, "stderr": TEXT}.
 */
public final class ToolHost {
    /** What the tools' exit is turned into. An Error, so that fewer of them catch it. */
    private static final class Exited extends Error {
        Exited() {
            super("exit", null, false, false);
        }
    }

    /** The code of the first exit: a tool that catches the Error exits once more. */
    private static Integer exitCode;
    private static final List<Runnable> hooks = new ArrayList<>();

    public static void main(String[] args) throws Exception {
        replaceInExit("setExitProcedure", "Procedure", codeAndMessage -> {
            if (exitCode == null) exitCode = (Integer) codeAndMessage[0];
            throw new Exited();
        });
        // They are run at the end of the tool instead of the JVM's: the console producer sends what is left in its hook.
        replaceInExit("setShutdownHookAdder", "ShutdownHookAdder", nameAndHook -> hooks.add((Runnable) nameAndHook[1]));
        var json = new ObjectMapper();
        var answers = System.out;
        var orders = new Scanner(System.in);
        while (orders.hasNextLine()) {
            JsonNode order = json.readTree(orders.nextLine());
            var out = new ByteArrayOutputStream();
            var err = new ByteArrayOutputStream();
            int code = run(order, out, err);
            answers.println(json.writeValueAsString(Map.of("code", code, "stdout", text(out), "stderr", text(err))));
            answers.flush();
        }
    }

    /** A call of a setter of Kafka's class Exit. It uses reflection, because Kafka 4.4 moved the class. */
    private static void replaceInExit(String setter, String type, Consumer<Object[]> action) throws Exception {
        Class<?> exit;
        try {
            exit = Class.forName("org.apache.kafka.common.utils.internals.Exit");
        } catch (ClassNotFoundException older) {
            exit = Class.forName("org.apache.kafka.common.utils.Exit");
        }
        var parameter = Class.forName(exit.getName() + "$" + type);
        var replacement = Proxy.newProxyInstance(exit.getClassLoader(), new Class<?>[] {parameter}, (proxy, method, arguments) -> {
            action.accept(arguments);
            return null;
        });
        exit.getMethod(setter, parameter).invoke(null, replacement);
    }

    private static String text(ByteArrayOutputStream bytes) {
        return bytes.toString(StandardCharsets.UTF_8);
    }

    private static int run(JsonNode order, ByteArrayOutputStream out, ByteArrayOutputStream err) throws Exception {
        var arguments = StreamSupport.stream(order.get("args").spliterator(), false).map(JsonNode::asText).toArray(String[]::new);
        var in = System.in;
        var oldOut = System.out;
        var oldErr = System.err;
        exitCode = null;
        System.setIn(new ByteArrayInputStream(order.get("input").asText().getBytes(StandardCharsets.UTF_8)));
        System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
        System.setErr(new PrintStream(err, true, StandardCharsets.UTF_8));
        try {
            Class.forName(order.get("tool").asText()).getMethod("main", String[].class).invoke(null, (Object) arguments);
        } catch (InvocationTargetException thrown) {
            if (!(thrown.getCause() instanceof Exited)) {
                thrown.getCause().printStackTrace();
                return 1;
            }
        } finally {
            hooks.forEach(Runnable::run);
            hooks.clear();
            System.out.flush();
            System.setIn(in);
            System.setOut(oldOut);
            System.setErr(oldErr);
        }
        return exitCode == null ? 0 : exitCode;
    }

    private ToolHost() {}
}
