import { hash as digest } from "node:crypto";
import { BoundedMap } from "../../lib/collections/bounded-map.ts";

/** The most logins in the queue, including the one that is being verified. */
const waitingMax = 16;
/** The most logins from one client in the queue, so that a client that guesses passwords cannot fill it. */
const waitingPerClientMax = 4;
const cachedMax = 4_096;

export interface Login {
	/** The client's IP address. */
	readonly client: string;
	readonly hash: string;
	readonly passwordHex: string;
}

/** `right` and `wrong` say whether the password matches the hash. `unknown` means that it was not checked. */
type Result = "right" | "wrong" | "unknown";

/** Verifies passwords one at a time, so that logins use at most one CPU, and caches the results. */
export class PasswordVerifier {
	readonly #matches: (login: Login) => Promise<boolean>;
	readonly #cache = new BoundedMap<string, Result>({ entriesMax: cachedMax });
	readonly #waiting = new Map<string, { readonly client: string; readonly result: Promise<Result> }>();

	constructor(matches: (login: Login) => Promise<boolean>) {
		this.#matches = matches;
	}

	/** Returns `unknown` if the queue is full. Logins with the same hash and password share one slot in the queue. */
	async verify(login: Login): Promise<Result> {
		const key = digest("sha256", `${login.hash} ${login.passwordHex}`, "base64");
		const known = this.#cache.get(key) ?? this.#waiting.get(key)?.result;
		if (known !== undefined) return known;

		const ahead = [...this.#waiting.values()];
		const fromSameClient = ahead.filter(({ client }) => client === login.client);
		if (ahead.length >= waitingMax || fromSameClient.length >= waitingPerClientMax) return "unknown";

		const aheadFinished = Promise.allSettled(ahead.map(({ result }) => result));
		const result = aheadFinished.then(() => this.#compute(key, login));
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
