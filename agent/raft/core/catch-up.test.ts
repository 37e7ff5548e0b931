import { expect, it } from "vitest";
import { address, Cluster, voterConfiguration } from "./testing/cluster.ts";

/** Restarts all running servers, so that none follows a leader, and returns whether this one wins an election. */
function wins(cluster: Cluster, id: string): boolean {
	cluster.drop();
	for (const node of cluster.nodes.values()) if (node.running) cluster.restart(node.id);
	cluster.timeout(id);
	cluster.deliver();
	return cluster.leaders.includes(id);
}

/** Returns a cluster led by the first voter, which sends one entry per call. */
function startCluster(voters: readonly string[], empty: readonly string[] = []): Cluster {
	const cluster = new Cluster({ limits: { appendEntriesMax: 1 } });
	cluster.bootstrap(voterConfiguration(...voters), empty);
	expect(wins(cluster, voters[0] ?? "")).toBe(true);
	return cluster;
}

function write(cluster: Cluster, id: string, value: string): void {
	cluster.propose(id, value);
	cluster.deliver();
}

/** Wipes a server, and lets the leader send it the entries through `index`. */
function refill(cluster: Cluster, leader: string, id: string, index: number): void {
	cluster.wipe(id, id);
	cluster.propose(leader, "later");
	while (cluster.node(id).raft.lastIndex < index) expect(cluster.deliver(1)).toBe(1);
}

it.each([0, 1, 2])("elects no server without the newest write while a wiped voter has only %i entries", (index) => {
	const cluster = startCluster(["a", "b", "c"]);
	cluster.isolate("b");
	write(cluster, "a", "precious");
	refill(cluster, "a", "c", index);
	cluster.crash("a");
	cluster.heal();
	expect([wins(cluster, "b"), wins(cluster, "c")]).toEqual([false, false]);
	cluster.restart("a");
	expect(wins(cluster, "a")).toBe(true);
	cluster.crash("a");
	expect(wins(cluster, "c")).toBe(true);
	expect(cluster.node("c").applied).toContain("precious");
});

it("does not let a wiped founder lead alone when it has received the first configuration", () => {
	const cluster = startCluster(["a"], ["b", "c"]);
	for (const id of ["b", "c"]) {
		cluster.node("a").raft.changeConfiguration({ kind: "add-voter", id, address: address(id) });
		write(cluster, "a", id);
	}
	expect(wins(cluster, "b")).toBe(true);
	refill(cluster, "b", "a", 1);
	expect([wins(cluster, "a"), wins(cluster, "b")]).toEqual([false, true]);
	expect(cluster.node("a").applied).toEqual(expect.arrayContaining(["b", "c"]));
});

it.each([[["b"]], [["b", "c"]]])("starts a new cluster in which %j have no log yet", (others) => {
	const cluster = new Cluster();
	cluster.bootstrap(voterConfiguration("a", ...others));
	for (const id of others) cluster.wipe(id, id);
	expect([wins(cluster, "a"), wins(cluster, "b")]).toEqual([true, true]);
});

it("continues with the only log if all other voters were wiped and agree", () => {
	const cluster = startCluster(["a", "b", "c"]);
	for (const id of ["a", "b"]) cluster.wipe(id, id);
	expect(wins(cluster, "c")).toBe(true);
});

it("accepts the vote of a wiped follower of two, but not that of a wiped leader, which may have removed the other", () => {
	const cluster = startCluster(["a", "b"]);
	cluster.wipe("b", "b");
	expect(wins(cluster, "a")).toBe(true);
	cluster.wipe("a", "a");
	expect(wins(cluster, "b")).toBe(false);
});

it("does not let a stalled leader commit with a wiped voter that had elected its successor", () => {
	const cluster = startCluster(["a", "b", "c"]);
	cluster.isolate("a");
	cluster.restart("c");
	cluster.timeout("b");
	cluster.deliver();
	write(cluster, "b", "precious");
	cluster.crash("b");
	cluster.wipe("c", "c");
	cluster.heal();
	cluster.node("a").raft.onProcessStalled(cluster.node("a").nowMs + 2_000);
	cluster.tick("a", 2_000);
	write(cluster, "a", "rival");
	expect(cluster.node("a").applied).toEqual([]);
});
