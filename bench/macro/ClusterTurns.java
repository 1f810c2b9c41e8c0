import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/**
 * Runs a turn for each line of standard input, and prints its seconds. The clients stay connected between turns.
 * reassign BOOTSTRAP TOPIC BROKER: moves partition 0 to that broker alone.
 * elect BOOTSTRAP: asks for the preferred leader of each partition. The caller checks the leaders.
 * setData CONNECT SESSIONS CALLS: each session makes so many calls on a znode of its own, one at a time.
 */
class ClusterTurns {
    private static final byte[] DATA = new byte[200];
    private static final int POLL_MS = 10;

    private static final Map<String, Admin> admins = new HashMap<>();
    private static final Map<String, List<ZooKeeper>> sessions = new HashMap<>();
    private static final ExecutorService threads = Executors.newCachedThreadPool();

    public static void main(String[] args) {
        var input = new BufferedReader(new InputStreamReader(System.in));
        try {
            for (String line; (line = input.readLine()) != null; ) {
                String[] words = line.split("\t");
                long began = System.nanoTime();
                switch (words[0]) {
                    case "reassign" -> reassign(words[1], words[2], Integer.parseInt(words[3]));
                    case "elect" -> elect(words[1]);
                    case "setData" -> setData(words[1], Integer.parseInt(words[2]), Integer.parseInt(words[3]));
                    default -> throw new IllegalArgumentException(line);
                }
                System.out.println((System.nanoTime() - began) / 1e9);
            }
        } catch (Exception error) {
            error.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    private static void reassign(String bootstrap, String topic, int broker) throws Exception {
        Admin admin = admins.computeIfAbsent(bootstrap, servers -> Admin.create(Map.of("bootstrap.servers", servers)));
        var target = Optional.of(new NewPartitionReassignment(List.of(broker)));
        admin.alterPartitionReassignments(Map.of(new TopicPartition(topic, 0), target)).all().get();
        while (!admin.listPartitionReassignments().reassignments().get().isEmpty()) Thread.sleep(POLL_MS);
    }

    /** With a new client, because a connected one keeps asking the previous controller. */
    private static void elect(String bootstrap) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            var errors = admin.electLeaders(ElectionType.PREFERRED, null).partitions().get().values();
            errors.stream().flatMap(Optional::stream).findAny().ifPresent(error -> System.err.println("An election failed: " + error));
        }
    }

    private static void setData(String connect, int count, int calls) throws Exception {
        List<ZooKeeper> open = sessions.computeIfAbsent(connect, key -> new ArrayList<>());
        while (open.size() < count) {
            ZooKeeper zk = new ZooKeeper(connect, 30000, event -> {});
            zk.create("/session-" + open.size(), DATA, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
            open.add(zk);
        }
        List<Callable<Void>> tasks = new ArrayList<>();
        for (ZooKeeper zk : open) {
            String path = "/session-" + tasks.size();
            tasks.add(() -> {
                for (int i = 0; i < calls; i++) zk.setData(path, DATA, -1);
                return null;
            });
        }
        for (var task : threads.invokeAll(tasks)) task.get();
    }
}
