// The load generator for ZooKeeper: closed loops over its own client, controlled by JSON lines
// (load.ts). It must measure the same things in the same way as seedraft-load.ts.
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.zookeeper.AsyncCallback.StatCallback;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

public class Load {
  static final ObjectMapper JSON = new ObjectMapper();
  static final int SESSION_MS = 30_000;
  static final int KEYS_PER_TRANSACTION = 100;

  public static void main(String[] args) throws Exception {
    BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = lines.readLine()) != null; ) {
      JsonNode order = JSON.readTree(line);
      switch (order.get("do").asText()) {
        case "leader" -> respond(Map.of("leader", leader(order)));
        case "fill" -> respond(fill(order));
        case "puts", "unshared puts" -> respond(new Measurement(order).run());
        default -> throw new IllegalArgumentException(line);
      }
    }
  }

  static void respond(Object answer) throws IOException {
    System.out.println(JSON.writeValueAsString(answer));
  }

  /** Returns the leader's client address, or "" until all members serve. */
  static String leader(JsonNode order) {
    String leader = "";
    for (JsonNode endpoint : order.get("endpoints")) {
      String[] address = endpoint.asText().split(":");
      try (Socket socket = new Socket(address[0], Integer.parseInt(address[1]))) {
        socket.getOutputStream().write("srvr".getBytes());
        String status = new String(socket.getInputStream().readAllBytes());
        if (status.contains("Mode: leader")) leader = endpoint.asText();
        else if (!status.contains("Mode: follower")) return "";
      } catch (IOException notListening) {
        return "";
      }
    }
    return leader;
  }

  static ZooKeeper connect(JsonNode order) throws Exception {
    List<String> endpoints = new ArrayList<>();
    for (JsonNode endpoint : order.get("endpoints")) endpoints.add(endpoint.asText());
    CountDownLatch connected = new CountDownLatch(1);
    ZooKeeper client =
        new ZooKeeper(
            String.join(",", endpoints),
            SESSION_MS,
            event -> {
              if (event.getState() == KeeperState.SyncConnected) connected.countDown();
            });
    connected.await();
    return client;
  }

  static String key(int number) {
    return "/key" + Integer.toString(1_000_000 + number).substring(1);
  }

  /** Creates every key, since a put needs an existing node. */
  static Object fill(JsonNode order) throws Exception {
    byte[] value = new byte[order.get("bytes").asInt()];
    int keys = order.get("keys").asInt();
    try (ZooKeeper client = connect(order)) {
      for (int first = order.get("from").asInt(); first < keys; first += KEYS_PER_TRANSACTION) {
        List<Op> creations = new ArrayList<>();
        for (int n = first; n < Math.min(keys, first + KEYS_PER_TRANSACTION); n++)
          creations.add(Op.create(key(n), value, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT));
        client.multi(creations);
      }
    }
    return Map.of();
  }

  static class Measurement {
    final JsonNode order;
    final byte[] value;
    final int keys;
    final CountDownLatch ended;
    final AtomicLong failed = new AtomicLong();
    volatile boolean isMeasured;
    volatile boolean isOver;

    Measurement(JsonNode order) {
      this.order = order;
      value = new byte[order.get("bytes").asInt()];
      keys = order.get("keys").asInt();
      ended = new CountDownLatch(order.get("clients").asInt());
    }

    Object run() throws Exception {
      List<ZooKeeper> clients = new ArrayList<>();
      while (clients.size() < order.get("connections").asInt()) clients.add(connect(order));
      List<Caller> callers = new ArrayList<>();
      for (int n = 0; n < order.get("clients").asInt(); n++)
        callers.add(new Caller(clients.get(n % clients.size())));
      callers.forEach(Caller::put);

      Thread.sleep(order.get("warmMs").asLong());
      respond(Map.of("event", "begin"));
      long cpuBefore = cpuNanos();
      long began = System.nanoTime();
      isMeasured = true;
      Thread.sleep(order.get("measureMs").asLong());
      isOver = true;
      double nanos = System.nanoTime() - began;
      double cores = (cpuNanos() - cpuBefore) / nanos;
      respond(Map.of("event", "end"));
      ended.await();
      closeAll(clients);

      List<Double> all = callers.stream().flatMap(one -> one.latencies.stream()).sorted().toList();
      return Map.of(
          "perSecond", 1e9 * all.size() / nanos,
          "p50", quantile(all, 0.5),
          "p99", quantile(all, 0.99),
          "cores", cores,
          "failed", failed.get());
    }

    /** A closed loop. It uses callbacks, since a thread for each caller would cost more. */
    class Caller implements StatCallback {
      final ZooKeeper client;
      final List<Double> latencies = new ArrayList<>();
      long began;

      Caller(ZooKeeper client) {
        this.client = client;
      }

      void put() {
        began = System.nanoTime();
        client.setData(key(ThreadLocalRandom.current().nextInt(keys)), value, -1, this, null);
      }

      @Override
      public void processResult(int code, String path, Object context, Stat stat) {
        if (code != 0) failed.incrementAndGet();
        else if (isMeasured && !isOver) latencies.add((System.nanoTime() - began) / 1e6);
        if (isOver) ended.countDown();
        else put();
      }
    }
  }

  /** Closing a client sleeps for 100 ms, so all are closed at once. */
  static void closeAll(List<ZooKeeper> clients) throws InterruptedException {
    List<Thread> threads = new ArrayList<>();
    for (ZooKeeper client : clients) {
      threads.add(
          new Thread(
              () -> {
                try {
                  client.close();
                } catch (InterruptedException interrupted) {
                  throw new IllegalStateException(interrupted);
                }
              }));
    }
    threads.forEach(Thread::start);
    for (Thread thread : threads) thread.join();
  }

  static long cpuNanos() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
  }

  static double quantile(List<Double> sorted, double share) {
    return sorted.isEmpty() ? 0 : sorted.get((int) (share * (sorted.size() - 1)));
  }
}
