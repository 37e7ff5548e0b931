import { CallEnd } from "../../../endpoints/call-end.ts";
import { catalogOps, decodeEvent, type SubscribeRequest, topics } from "../messages.ts";
import type { Subscriptions } from "../subscription.ts";

interface Update {
	readonly Op?: number;
	readonly CheckServiceNode: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

interface Event {
	readonly Index: number;
	readonly EndOfSnapshot?: boolean;
	readonly NewSnapshotToFollow?: boolean;
	readonly EventBatch?: { readonly Events: readonly { readonly ServiceHealth: Update }[] };
}

/** A subscriber's copy of a service's instances, keyed by `node/serviceID`. */
export type View = ReadonlyMap<string, unknown>;

/** A test double that builds a view from subscription events, as Consul's clients do. */
export class Subscriber {
	/** The index of the view; 0 while the first view or a new one is being built. */
	index = 0;
	view: View = new Map();
	/** Every complete view so far, in order. */
	readonly history: { readonly index: number; readonly view: View }[] = [];
	/** The kind of every event so far: `new-snapshot`, `part` (of a snapshot), `end-of-snapshot` or `change`. */
	readonly kinds: string[] = [];
	/** The view that is being built while a snapshot arrives. */
	#snapshot: Map<string, unknown> | undefined;

	/**
	 * Prepares for a new subscription. If `resumes` is true, it continues from this subscriber's index, so no snapshot is
	 * expected.
	 */
	begin(resumes: boolean): void {
		this.#snapshot = resumes ? undefined : new Map();
	}

	/** Applies one encoded event. */
	take(encoded: Uint8Array): void {
		const event = decodeEvent(encoded) as unknown as Event;
		if (event.NewSnapshotToFollow === true) {
			this.kinds.push("new-snapshot");
			this.index = 0;
			this.view = new Map();
			this.#snapshot = new Map();
		} else if (event.EndOfSnapshot === true) {
			this.kinds.push("end-of-snapshot");
			if (this.#snapshot === undefined) throw new Error("received the end of a snapshot that never started");
			this.#publish(this.#snapshot, event.Index);
			this.#snapshot = undefined;
		} else {
			this.kinds.push(this.#snapshot === undefined ? "change" : "part");
			const target = this.#snapshot ?? new Map(this.view);
			for (const { ServiceHealth } of event.EventBatch?.Events ?? []) applyUpdate(target, ServiceHealth);
			if (this.#snapshot === undefined) this.#publish(target, event.Index);
		}
	}

	#publish(view: View, index: number): void {
		this.index = index;
		this.view = view;
		this.history.push({ index, view });
	}
}

function applyUpdate(view: Map<string, unknown>, { Op = catalogOps.register, CheckServiceNode }: Update): void {
	const key = `${CheckServiceNode["Node"]?.["Node"]}/${CheckServiceNode["Service"]?.["ID"]}`;
	if (Op === catalogOps.register) view.set(key, CheckServiceNode);
	else if (!view.delete(key)) throw new Error(`${key} was deregistered, but is not in the view`);
}

/** A subscriber that receives an event only when `pull` is called. */
export class PulledSubscriber extends Subscriber {
	readonly #subscriptions: Subscriptions;
	readonly #request: Partial<SubscribeRequest>;
	#end = new CallEnd();
	#events: AsyncGenerator<Uint8Array> | undefined;
	#pending: Promise<void> | undefined;
	/** The error with which the subscription ended. */
	failure: unknown;

	constructor(subscriptions: Subscriptions, request: Partial<SubscribeRequest>) {
		super();
		this.#subscriptions = subscriptions;
		this.#request = request;
	}

	get isPulling(): boolean {
		return this.#pending !== undefined;
	}

	/** Requests the next event, unless a request is already pending. */
	pull(): void {
		this.#events ??= this.#open();
		this.#pending ??= this.#events.next().then(
			({ value }) => {
				this.#pending = undefined;
				if (value !== undefined) this.take(value);
			},
			(error: unknown) => {
				this.failure = error;
			},
		);
	}

	/** Breaks the connection. The next `pull` subscribes again and continues from the current view. */
	async disconnect(): Promise<void> {
		this.#end.abort();
		await this.#pending;
		await this.#events?.return(undefined);
		this.#events = undefined;
		this.#end = new CallEnd();
	}

	#open(): AsyncGenerator<Uint8Array> {
		const defaults = { topic: topics.serviceHealth, key: "web", token: "", datacenter: "", peerName: "" };
		this.begin(this.index > 0);
		return this.#subscriptions.open({ ...defaults, index: this.index, ...this.#request }, this.#end);
	}
}
