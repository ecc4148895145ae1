package io.quorate.chaos.operator;

import io.quorate.chaos.Await;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.MemberRole;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** The registry and implementation of all steps that the simulated operator can take. */
final class SimulatedOperatorActions {
  private static final List<SimulatedOperatorAction> ALL =
      List.of(
          new SimulatedOperatorAction(
              "wipe-and-bootstrap", SimulatedOperatorActions::wipeAndBootstrap),
          new SimulatedOperatorAction(
              "foreign-directory", (installation, _) -> foreignDirectory(installation)),
          new SimulatedOperatorAction(
              "swapped-directories", SimulatedOperatorActions::swappedDirectories),
          new SimulatedOperatorAction("another-address", SimulatedOperatorActions::anotherAddress),
          new SimulatedOperatorAction("all-addresses", SimulatedOperatorActions::allAddresses),
          new SimulatedOperatorAction(
              "two-clusters-in-one-list", SimulatedOperatorActions::twoClustersInOneList),
          new SimulatedOperatorAction("same-name-twice", SimulatedOperatorActions::sameNameTwice),
          new SimulatedOperatorAction("no-members", SimulatedOperatorActions::noMembers),
          new SimulatedOperatorAction("wrong-settings", SimulatedOperatorActions::wrongSettings),
          new SimulatedOperatorAction(
              "newcomer-misled", SimulatedOperatorActions::misconfiguredNewNode),
          new SimulatedOperatorAction("empty-arguments", SimulatedOperatorActions::emptyArguments),
          new SimulatedOperatorAction(
              "mistyped-host", (installation, _) -> mistypedHost(installation)),
          new SimulatedOperatorAction("empty-disk", SimulatedOperatorActions::emptyDisk),
          new SimulatedOperatorAction("kill-all", SimulatedOperatorActions::killAll));

  private static final List<String> INVALID_SETTINGS =
      List.of(
          "cluster=elsewhere",
          "node.name=n9",
          "preset=fast",
          "raft.log_retention_byte=32MiB",
          "raft.log_retention_bytes=lots",
          "members=n1",
          "members=n1=127.0.0.1:7400,n1=127.0.0.1:7410",
          "node.data_dir=",
          "listen.base_port=0");

  private SimulatedOperatorActions() {}

  static List<SimulatedOperatorAction> all() {
    return ALL;
  }

  static SimulatedOperatorAction named(String name) {
    return ALL.stream()
        .filter(step -> step.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException("unknown step " + name + "; expected one of " + ALL));
  }

  private static void wipeAndBootstrap(OperatorEnvironment installation, SplittableRandom random) {
    var deployment = installation.randomDeployment(random);
    installation.log("all nodes of " + deployment + " are wiped and bootstrapped again");
    deployment.members().forEach(ClusterNode::kill);
    deployment.bootstrap();
    installation.connect(deployment.endpoints());
  }

  /**
   * Starts a node with a data directory from the other test cluster, as if an operator had restored
   * it to the wrong machine. The other cluster is stopped during this step.
   */
  private static void foreignDirectory(OperatorEnvironment installation) {
    var deployment = installation.east();
    var node = deployment.members().getFirst();
    var other = installation.west().members().getFirst();
    installation.log(deployment.label(node) + " starts with the data directory of west/" + other);
    node.terminate();
    other.terminate();
    node.swapData(other);
    installation.startMisconfigured(deployment, node, deployment.memberList());
    node.swapData(other);
    deployment.start(node);
    installation.west().start(other);
  }

  private static void swappedDirectories(
      OperatorEnvironment installation, SplittableRandom random) {
    var deployment = installation.east();
    var node = deployment.members().getFirst();
    var other = deployment.members().getLast();
    installation.log("the data directories of " + node + " and " + other + " are swapped");
    node.kill();
    other.kill();
    node.swapData(other);
    var first = random.nextBoolean() ? node : other;
    installation.startMisconfigured(deployment, first, deployment.memberList());
    installation.startMisconfigured(
        deployment, first == node ? other : node, deployment.memberList());
    node.swapData(other);
    deployment.start(node);
    deployment.start(other);
  }

  private static void anotherAddress(OperatorEnvironment installation, SplittableRandom random) {
    var deployment = installation.randomDeployment(random);
    var node = deployment.randomMember(random);
    var before = node.address();
    node.terminate();
    node.move();
    installation.log(deployment.label(node) + " moves from " + before + " to " + node.address());
    deployment.start(node);
    deployment.recreateClient();
    if (deployment.members().size() == 1) {
      installation.reconnect(deployment);
    }
  }

  private static void allAddresses(OperatorEnvironment installation, SplittableRandom random) {
    var deployment = installation.randomDeployment(random);
    installation.log("all nodes of " + deployment + " move to new addresses");
    deployment.members().forEach(ClusterNode::terminate);
    deployment.members().forEach(ClusterNode::move);
    deployment.members().forEach(deployment::start);
    deployment.recreateClient();
    installation.reconnect(deployment);
  }

  /**
   * Starts a client whose endpoint list mixes nodes of both test clusters, and then restarts one of
   * the clusters. The client may be connected to the cluster that restarts.
   */
  private static void twoClustersInOneList(
      OperatorEnvironment installation, SplittableRandom random) {
    var endpoints = new ArrayList<>(installation.west().endpoints());
    endpoints.addAll(random.nextInt(endpoints.size() + 1), installation.east().endpoints());
    installation.log("a client connects to " + endpoints);
    installation.connect(endpoints);
    installation.awaitProgress();
    var deployment = installation.randomDeployment(random);
    installation.log("all nodes of " + deployment + " restart");
    deployment.members().forEach(ClusterNode::kill);
    deployment.members().forEach(deployment::start);
  }

  /**
   * Starts a second node with the configuration of an existing member, and restarts that member
   * while the duplicate is running.
   */
  private static void sameNameTwice(OperatorEnvironment installation, SplittableRandom random) {
    var deployment = installation.east();
    var node = deployment.randomMember(random);
    var id = deployment.cluster().status(node).id();
    var duplicate = deployment.spare();
    installation.log(
        "a second " + node + " starts with an empty data directory while " + node + " restarts");
    installation.startMisconfiguredAndLeaveRunning(
        deployment,
        duplicate,
        "node.name=" + node.name(),
        "members=" + otherMembers(deployment, node));
    node.terminate();
    deployment.start(node);
    Await.until(
        node + " is a voter again",
        OperatedCluster.TIMEOUT,
        () -> deployment.cluster().status(node).voter(),
        deployment.cluster()::describe);
    if (!deployment.cluster().status(node).id().equals(id)) {
      installation.addViolation(
          node + " was replaced as a member by another node with the same name");
    }
    if (duplicate.isRunning()) {
      duplicate.kill();
    }
    duplicate.wipe();
  }

  private static String otherMembers(OperatedCluster deployment, ClusterNode node) {
    return deployment
        .memberList()
        .replaceAll("^members=|" + node.name() + "=[^,]*,?", "")
        .replaceAll(",$", "");
  }

  /** Starts a node with the cluster's name but no member list. The node must wait to be added. */
  private static void noMembers(OperatorEnvironment installation, SplittableRandom random) {
    var deployment = installation.east();
    var node = deployment.spare();
    installation.log(node + " starts with an empty member list");
    installation.startMisconfigured(deployment, node, "members=");
    if (random.nextBoolean()) {
      installation.log(node + " is added to the cluster and then removed");
      node.start("members=");
      var admin = deployment.cluster().client().admin().withTimeout(OperatedCluster.TIMEOUT);
      Await.until(
          node + " is added",
          OperatedCluster.TIMEOUT,
          () -> admin.addNode(node.address(), MemberRole.VOTER).node().equals(node.name()),
          deployment.cluster()::describe);
      deployment.awaitHealthy();
      admin.removeNode(node.name());
      node.kill();
    }
    node.wipe();
  }

  private static void wrongSettings(OperatorEnvironment installation, SplittableRandom random) {
    var deployment = installation.randomDeployment(random);
    var node = deployment.randomMember(random);
    var setting = INVALID_SETTINGS.get(random.nextInt(INVALID_SETTINGS.size()));
    installation.log(deployment.label(node) + " restarts with " + setting);
    node.terminate();
    installation.startMisconfigured(deployment, node, deployment.memberList(), setting);
    deployment.start(node);
  }

  /**
   * Starts a new node that should join automatically, but whose cluster name or member list is
   * wrong.
   */
  private static void misconfiguredNewNode(
      OperatorEnvironment installation, SplittableRandom random) {
    var deployment = installation.east();
    var node = deployment.spare();
    var first = deployment.members().getFirst();
    var second = deployment.members().get(1);
    var invalidSettings =
        List.of(
            new String[] {deployment.memberList(), "cluster=elsewhere"},
            new String[] {"members=n1=%s,n2=%s".formatted(second.address(), first.address())},
            new String[] {"members=n1=127.0.0.1:1024"});
    var settings = invalidSettings.get(random.nextInt(invalidSettings.size()));
    installation.log("a new " + node + " starts with " + String.join(" ", settings));
    installation.startMisconfigured(deployment, node, settings);
    node.wipe();
  }

  /** Runs commands with an empty argument, as a script with an unset variable would. */
  private static void emptyArguments(OperatorEnvironment installation, SplittableRandom random) {
    var deployment = installation.randomDeployment(random);
    var endpoints = String.join(",", deployment.endpoints());
    var commands =
        List.of(
            new String[] {"kv", "delete", "--prefix", "", "--endpoints", endpoints},
            new String[] {"kv", "delete", "", "--endpoints", endpoints},
            new String[] {"kv", "put", "", "value", "--endpoints", endpoints},
            new String[] {"node", "remove", "", "--endpoints", endpoints},
            new String[] {"kv", "put", "key", "value", "--endpoints", ""});
    commands.forEach(installation::runInvalidCommand);
  }

  private static void mistypedHost(OperatorEnvironment installation) {
    installation.runInvalidCommand(
        "kv", "get", "key", "--endpoints", "nowhere.invalid:7400", "--timeout", "3s");
  }

  private static void emptyDisk(OperatorEnvironment installation, SplittableRandom random) {
    var deployment = installation.east();
    var node = deployment.randomMember(random);
    installation.log(deployment.label(node) + " gets an empty disk");
    node.kill();
    node.wipe();
    deployment.start(node);
  }

  private static void killAll(OperatorEnvironment installation, SplittableRandom random) {
    var deployment = installation.randomDeployment(random);
    installation.log("kill -9 of all nodes of " + deployment);
    deployment.members().forEach(ClusterNode::kill);
    deployment.members().forEach(deployment::start);
  }
}
