import type { Answer, InstanceRecord } from "../endpoints/index.ts";
import type { Selection, Stamp, ToThread } from "./thread-messages.ts";

/** Maximum number of services. One more removes them all. */
const servicesMax = 4096;
/** Time between two requests for instances that the main thread did not give. */
const pauseMs = 1_000;

interface Entry {
	readonly stamp: Stamp | undefined;
	readonly answer: Answer<readonly InstanceRecord[]> | undefined;
	/** The thread does not ask again before this time. */
	readonly askAgainMs: number;
}

/** The instances of services that a thread knows. They are exact: it uses them only while nothing has changed. */
export class KnownInstances {
	readonly #versions: { readonly isCurrent: (stamp: Stamp) => boolean };
	readonly #ask: (selection: Selection) => void;
	readonly #entries = new Map<string, Entry>();

	/** `ask` requests instances, which `learn` receives. */
	constructor(versions: { readonly isCurrent: (stamp: Stamp) => boolean }, ask: (selection: Selection) => void) {
		this.#versions = versions;
		this.#ask = ask;
	}

	/** Returns the instances of a service. If they are not known, it returns undefined and asks for them. */
	find(selection: Selection): Answer<readonly InstanceRecord[]> | undefined {
		const key = keyOf(selection);
		const entry = this.#entries.get(key);
		if (entry?.stamp !== undefined && this.#versions.isCurrent(entry.stamp)) return entry.answer;
		const nowMs = performance.now();
		if (entry !== undefined && nowMs < entry.askAgainMs) return undefined;
		this.#set(key, { stamp: undefined, answer: undefined, askAgainMs: nowMs + pauseMs });
		this.#ask(selection);
		return undefined;
	}

	learn(selection: Selection, known: ToThread["known"]): void {
		if (known === undefined) return;
		const { stamp, instances } = known;
		const answer = { index: 0, value: instances, knownLeader: true, lastContactMs: 0 };
		this.#set(keyOf(selection), { stamp, answer, askAgainMs: 0 });
	}

	#set(key: string, entry: Entry): void {
		if (this.#entries.size >= servicesMax && !this.#entries.has(key)) this.#entries.clear();
		this.#entries.set(key, entry);
	}
}

function keyOf({ service, tags }: Selection): string {
	return [service.toLowerCase(), ...tags].join("\n");
}
