import { hash as digest } from "node:crypto";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";

const waitingMax = 16;
/** Keeps a single client that guesses passwords from filling the queue. */
const waitingPerClientMax = 4;
const cachedMax = 4_096;

export interface Login {
	readonly client: string;
	readonly hash: string;
	readonly passwordHex: string;
}

type Result = "right" | "wrong" | "unknown";

/** Computes one hash at a time, so that logins take at most one CPU, and caches the results. */
export class PasswordVerifier {
	readonly #matches: (login: Login) => Promise<boolean>;
	readonly #cache = new BoundedMap<string, Result>({ entriesMax: cachedMax });
	readonly #waiting = new Map<string, { readonly client: string; readonly result: Promise<Result> }>();

	constructor(matches: (login: Login) => Promise<boolean>) {
		this.#matches = matches;
	}

	/** Returns `unknown` if the queue is full. Requests with the same password share one slot in the queue. */
	async verify(login: Login): Promise<Result> {
		const key = digest("sha256", `${login.hash} ${login.passwordHex}`, "base64");
		const known = this.#cache.get(key) ?? this.#waiting.get(key)?.result;
		if (known !== undefined) return known;

		const ahead = [...this.#waiting.values()];
		const fromSameClient = ahead.filter(({ client }) => client === login.client);
		if (ahead.length >= waitingMax || fromSameClient.length >= waitingPerClientMax) return "unknown";

		const turn = Promise.allSettled(ahead.map(({ result }) => result));
		const result = turn.then(() => this.#compute(key, login));
		this.#waiting.set(key, { client: login.client, result });
		return result;
	}

	async #compute(key: string, login: Login): Promise<Result> {
		try {
			const result = (await this.#matches(login)) ? "right" : "wrong";
			this.#cache.set(key, result);
			return result;
		} finally {
			this.#waiting.delete(key);
		}
	}
}
