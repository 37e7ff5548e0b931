import { fakeRandom } from "../../../../lib/env/testing/index.ts";
import { isHeartbeat } from "../follower.ts";
import {
	type Batch,
	type Call,
	type Configuration,
	type Entry,
	type HardState,
	type Output,
	Raft,
	type RaftOptions,
	type Request,
	type Response,
	type Rules,
	raftRules,
	type SnapshotMeta,
} from "../index.ts";

export const timings = {
	heartbeatTimeoutMs: 1000,
	electionTimeoutMs: 1000,
	leaderLeaseTimeoutMs: 500,
	commitTimeoutMs: 50,
	callTimeoutMs: 10_000,
};

const limits = { appendEntriesMax: 64, appendBytesMax: 1024 * 1024, inFlightMax: 128 };

/** The state of a server that survives a crash. */
interface StoredState {
	hardState: HardState;
	entries: Entry[];
	snapshot: SnapshotMeta | undefined;
}

export interface Node {
	/** The name under which tests address this server. */
	readonly id: string;
	/** The ID that the server reports in its replies. It differs from `id` after `wipe`. */
	readonly reportedId: string;
	raft: Raft;
	stored: StoredState;
	running: boolean;
	/** While true, the disk does not complete writes, so `batch` stays pending. */
	isDiskPaused: boolean;
	batch: Batch | undefined;
	nowMs: number;
	appliedIndex: number;
	/** The commands that the server has applied, which serve as its state. */
	applied: string[];
}

type Message =
	| { readonly kind: "request"; readonly from: string; readonly call: Call }
	| {
			readonly kind: "response";
			readonly from: string;
			readonly to: string;
			readonly call: Call;
			readonly response: Response;
	  };

const decodeText = (bytes: Uint8Array) => new TextDecoder().decode(bytes);

/**
 * A simulated cluster in which tests deliver messages, complete disk writes and advance clocks step by step. It keeps a
 * transcript of what happens, in which `3/2` stands for index 3 in term 2, and `t2` for term 2.
 */
export class Cluster {
	readonly nodes = new Map<string, Node>();
	readonly transcript: string[] = [];
	readonly #random = fakeRandom(1);
	readonly #rules: Rules;
	readonly #limits: RaftOptions["limits"];
	readonly #cutLinks = new Set<string>();
	#inFlight: Message[] = [];
	/** Requests that a server has received but not yet replied to. If the server crashes, their callers are notified. */
	#awaitingReply: { readonly at: string; readonly message: Message }[] = [];
	/** Leaves heartbeats and their replies out of the transcript. */
	quietHeartbeats = true;

	constructor(options: { readonly rules?: Rules; readonly limits?: Partial<RaftOptions["limits"]> } = {}) {
		this.#rules = options.rules ?? raftRules;
		this.#limits = { ...limits, ...options.limits };
	}

	/** Starts servers with this configuration as entry 1 of term 1. The servers in `emptyIds` start without a log. */
	bootstrap(configuration: Configuration, emptyIds: readonly string[] = []): void {
		const entry: Entry = { index: 1, term: 1, type: "configuration", data: new Uint8Array(), configuration };
		for (const { id } of configuration.servers)
			this.boot(id, { hardState: { term: 1, votedFor: undefined }, entries: [entry], snapshot: undefined });
		for (const id of emptyIds)
			this.boot(id, { hardState: { term: 0, votedFor: undefined }, entries: [], snapshot: undefined });
	}

	/** Restarts the server at the address of `id` without its data, by default with a new ID. */
	wipe(id: string, reportedId = `${id}'`): void {
		this.crash(id);
		this.boot(id, { hardState: { term: 0, votedFor: undefined }, entries: [], snapshot: undefined }, reportedId);
	}

	boot(id: string, stored: StoredState, reportedId = id): Node {
		const previous = this.nodes.get(id);
		const nowMs = previous?.nowMs ?? 0;
		const options: RaftOptions = {
			self: { id: reportedId, address: address(id) },
			timings,
			limits: this.#limits,
			random: this.#random,
			rules: this.#rules,
		};

		const node: Node = {
			id,
			reportedId,
			raft: new Raft(options, stored, nowMs),
			stored,
			running: true,
			isDiskPaused: false,
			batch: undefined,
			nowMs,
			appliedIndex: stored.snapshot?.index ?? 0,
			applied: stored.snapshot === undefined ? [] : (this.#snapshots.get(stored.snapshot.index) ?? []),
		};

		this.nodes.set(id, node);
		return node;
	}

	/**
	 * The state at each snapshot, by the snapshot's index. All servers share it, because the state at an index must be
	 * the same on each of them.
	 */
	readonly #snapshots = new Map<number, string[]>();

	node(id: string): Node {
		const node = this.nodes.get(id);
		if (node === undefined) throw new Error(`no server ${id}`);
		return node;
	}

	get leaders(): string[] {
		return [...this.nodes.values()]
			.filter(({ running, raft }) => running && raft.role === "leader")
			.map(({ id }) => id);
	}

	crash(id: string): void {
		this.node(id).running = false;
		this.#inFlight = this.#inFlight.filter((message) => message.from !== id);

		const unanswered = this.#awaitingReply.filter(({ at }) => at === id);
		this.#awaitingReply = this.#awaitingReply.filter(({ at }) => at !== id);
		for (const { message } of unanswered) this.#fail(message);
	}

	restart(id: string): Node {
		const { stored, reportedId } = this.node(id);
		return this.boot(id, stored, reportedId);
	}

	/** Advances the server's clock by `ms`, or to the next time at which its core has something to do. */
	tick(id: string, ms?: number): void {
		const node = this.node(id);
		node.nowMs = ms === undefined ? Math.max(node.nowMs, node.raft.nextDueMs()) : node.nowMs + ms;
		const previousRole = node.raft.role;
		node.raft.tick(node.nowMs);
		if (previousRole === "leader" && node.raft.role !== "leader") this.record(`${id} steps down`);
		this.settle(node);
	}

	/** Advances the clock of a follower or candidate to its election timeout. */
	timeout(id: string): void {
		this.tick(id);
	}

	propose(id: string, command: string): number {
		const node = this.node(id);
		const index = node.raft.propose("command", new TextEncoder().encode(command));
		this.settle(node);
		return index;
	}

	/** Carries out everything that follows from an event: outputs, writes to the disk, and applied entries. */
	settle(node: Node): void {
		for (;;) {
			this.#handleOutputs(node, node.raft.takeOutputs());
			if (node.batch === undefined) node.batch = node.raft.takeBatch();
			if (node.batch === undefined || node.isDiskPaused) break;

			const { batch } = node;
			node.batch = undefined;
			storeBatch(node.stored, batch);
			const previousRole = node.raft.role;
			node.raft.batchStored(batch);
			if (previousRole !== "leader" && node.raft.role === "leader")
				this.record(`${node.id} leads term ${node.raft.term}`);
			this.#handleOutputs(node, batch.outputs);
		}

		this.#apply(node);
	}

	/** Delivers messages in order, including any that they cause, until none are left or `countMax` is reached. */
	deliver(countMax = 100_000, matches: (message: Message) => boolean = () => true): number {
		let count = 0;
		while (count < countMax) {
			const at = this.#inFlight.findIndex(matches);
			const [message] = at < 0 ? [] : this.#inFlight.splice(at, 1);
			if (message === undefined) return count;
			count++;
			this.#deliver(message);
		}
		return count;
	}

	/** Drops messages. With `notifySenders`, their senders learn that no reply will come. */
	drop(notifySenders = true, matches: (message: Message) => boolean = () => true): void {
		const lost = this.#inFlight.filter(matches);
		this.#inFlight = this.#inFlight.filter((message) => !matches(message));
		for (const message of lost) if (notifySenders) this.#fail(message);
	}

	/** Cuts the network link between two servers, in both directions. */
	cut(a: string, b: string): void {
		this.#cutLinks.add(`${a} ${b}`).add(`${b} ${a}`);
	}

	isolate(id: string): void {
		for (const other of this.nodes.keys()) if (other !== id) this.cut(id, other);
	}

	heal(): void {
		this.#cutLinks.clear();
	}

	/** Lets the leader send heartbeats, and delivers them. */
	heartbeat(id: string): void {
		this.tick(id, 200);
		this.deliver();
	}

	/** Takes a snapshot of the server's applied state, and compacts its log except for the last `keepEntries` entries. */
	snapshot(id: string, keepEntries: number): void {
		const node = this.node(id);
		const index = node.appliedIndex;
		const { raft } = node;

		const term = raft.termAt(index) ?? 0;
		const { configuration, index: configurationIndex } = raft.committedConfiguration;
		const meta = { index, term, configuration, configurationIndex };
		this.#snapshots.set(index, [...node.applied]);

		const compactIndex = Math.max(raft.compactedIndex, index - keepEntries);
		raft.snapshotTaken(meta, compactIndex);
		node.stored.snapshot = meta;
		node.stored.entries = node.stored.entries.filter((entry) => entry.index > compactIndex);

		this.record(`${id} snapshots ${index}/${term}, log from ${compactIndex + 1}`);
	}

	record(line: string): void {
		this.transcript.push(line);
	}

	#handleOutputs(node: Node, outputs: readonly Output[]): void {
		for (const output of outputs) {
			if (output.kind === "call") this.#inFlight.push({ kind: "request", from: node.id, call: output.call });
			else if (output.kind === "answer")
				this.#reply(node, output.token as Extract<Message, { kind: "request" }>, output.response);
			else if (output.kind === "install") {
				const { snapshot } = output.request;
				node.stored = { hardState: node.stored.hardState, entries: [], snapshot };
				node.applied = [...(this.#snapshots.get(snapshot.index) ?? [])];
				node.appliedIndex = snapshot.index;
				node.raft.onSnapshotInstalled(output.token, output.request);
				this.record(`${node.id} installs ${snapshot.index}/${snapshot.term}`);
			} else if (output.kind === "verified") this.record(`${node.id} may read ${output.token} at ${output.readIndex}`);
			else if (output.kind === "not-leader") this.record(`${node.id} may not read ${output.token}`);
			else this.record(`${node.id} transfer ${output.success ? "done" : "given up"}`);
		}
	}

	#reply(node: Node, request: Extract<Message, { kind: "request" }>, reply: Response): void {
		const response = { ...reply, from: node.reportedId };
		this.#awaitingReply = this.#awaitingReply.filter(({ message }) => message !== request);
		this.#inFlight.push({ kind: "response", from: node.id, to: request.from, call: request.call, response });
	}

	#deliver(message: Message): void {
		const to = this.node(message.kind === "request" ? message.call.to.id : message.to);
		if (this.#cutLinks.has(`${message.from} ${to.id}`) || !to.running) {
			this.#fail(message);
			return;
		}

		const { request } = message.call;
		const isHidden = this.quietHeartbeats && request.kind === "append" && isHeartbeat(request);
		if (!isHidden) {
			const text = message.kind === "request" ? formatRequest(request) : formatReply(request, message.response);
			this.record(`${message.from}->${to.id} ${text}`);
		}

		const previousRole = to.raft.role;
		if (message.kind === "request") {
			this.#awaitingReply.push({ at: to.id, message });
			to.raft.receive(request, message);
		} else to.raft.callReplied(message.call.id, message.response);

		if (previousRole === "leader" && to.raft.role !== "leader") this.record(`${to.id} steps down`);
		if (previousRole !== "leader" && to.raft.role === "leader") this.record(`${to.id} leads term ${to.raft.term}`);
		this.settle(to);
	}

	/** Notifies the caller that its call has failed. */
	#fail(message: Message): void {
		const caller = this.node(message.kind === "request" ? message.from : message.to);
		if (!caller.running) return;
		caller.raft.callFailed(message.call.id);
		this.settle(caller);
	}

	#apply(node: Node): void {
		while (node.appliedIndex < node.raft.commitIndex) {
			const entry = node.raft.entryAt(++node.appliedIndex);
			if (entry === undefined) throw new Error(`${node.id} has no entry ${node.appliedIndex}`);
			if (entry.type !== "command") continue;
			node.applied.push(decodeText(entry.data));
			this.record(`${node.id} applies ${entry.index} ${decodeText(entry.data)}`);
		}
	}
}

export function address(id: string): string {
	return `${id}:8300`;
}

export function voterConfiguration(...ids: readonly string[]): Configuration {
	return { servers: ids.map((id) => ({ id, address: address(id), voter: true })) };
}

function storeBatch(stored: StoredState, { hardState, entries, hardStateAfter }: Batch): void {
	if (hardState !== undefined) stored.hardState = hardStateAfter ?? hardState;
	const [first] = entries;
	if (first === undefined) return;
	stored.entries = [...stored.entries.filter(({ index }) => index < first.index), ...entries];
}

function formatRequest(request: Request): string {
	switch (request.kind) {
		case "append": {
			const { term, previous, entries, commitIndex } = request;
			if (isHeartbeat(request)) return `heartbeat t${term}`;
			const formatted = entries.map(
				(entry) => `${entry.index}/${entry.term}${entry.type === "command" ? `:${decodeText(entry.data)}` : ""}`,
			);
			return `append t${term} after ${previous.index}/${previous.term} [${formatted.join(" ")}] commit ${commitIndex}`;
		}
		case "vote":
			return `vote? t${request.term} last ${request.last.index}/${request.last.term}${request.leadershipTransfer ? " (transfer)" : ""}`;
		case "pre-vote":
			return `pre-vote? t${request.term} last ${request.last.index}/${request.last.term}`;
		case "snapshot":
			return `snapshot t${request.term} ${request.snapshot.index}/${request.snapshot.term}`;
		case "timeout-now":
			return "timeout now";
	}
}

function formatReply(request: Request, { term, success, lastIndex }: Response): string {
	const word = success ? "yes" : "no";
	return request.kind === "append" && !isHeartbeat(request) ? `${word} t${term} last ${lastIndex}` : `${word} t${term}`;
}
