import { type BalancerLog, type BalancerQuestion, loggedRequestsMax } from "../../protocol/api/index.ts";
import { parseRouteAddress, wildcardForHost } from "../../protocol/routes/index.ts";
import type { RequestRecord } from "./describe.ts";

/** The agent rejects responses larger than 1 MiB. */
const responseBytesMax = 900_000;

interface Entry {
	/** A sequence number, which clients use to continue where their last response ended. */
	readonly number: number;
	/**
	 * The request is stored as JSON. Its fields are substrings of the log line, so storing them directly would keep the
	 * whole line in memory, including its query string.
	 */
	readonly json: string;
}

/**
 * The most recent requests of one balancer. Successful requests have their own list, so that they do not push out
 * failures.
 */
export class RecentRequests {
	readonly #failed: Entry[] = [];
	readonly #successful: Entry[] = [];
	#lastNumber = 0;
	/** The number of the newest request that has been dropped. */
	#lastDroppedNumber = 0;

	add(request: RequestRecord): void {
		const list = request.Cause === "" ? this.#successful : this.#failed;
		list.push({ number: ++this.#lastNumber, json: JSON.stringify(request) });
		if (list.length > loggedRequestsMax)
			this.#lastDroppedNumber = Math.max(this.#lastDroppedNumber, list.shift()?.number ?? 0);
	}

	/** Records that log lines were dropped, so that the next response reports a gap. */
	recordGap(): void {
		this.#lastDroppedNumber = ++this.#lastNumber;
	}

	forgetSuccessful(): void {
		this.#lastDroppedNumber = Math.max(this.#lastDroppedNumber, this.#successful.splice(0).at(-1)?.number ?? 0);
	}

	/**
	 * Returns the newest requests that match the query, oldest first. `After` is the sequence number at which a client's
	 * previous response ended, or -1 for its first query. Error: `ROUTE_INVALID`.
	 */
	select({
		Address,
		Route,
		After,
		Follow,
		Limit,
	}: BalancerQuestion): Pick<BalancerLog, "Requests" | "Last" | "HasGap"> {
		const isContinuation = After >= 0;
		const isAtAddress = addressMatcher(Address);
		const includesSuccessful = Follow && isContinuation;
		const candidates = [...this.#failed, ...(includesSuccessful ? this.#successful : [])];
		const entries = candidates.filter(({ number }) => number > After);

		const found: RequestRecord[] = [];
		let [bytes, isTruncated] = [0, false];
		for (const { json } of entries.sort((a, b) => b.number - a.number)) {
			const request = JSON.parse(json) as RequestRecord;
			if (!isAtAddress(request) || (Route !== "" && request.Route !== Route)) continue;

			bytes += Buffer.byteLength(json);
			isTruncated = found.length >= Limit || bytes > responseBytesMax;
			if (isTruncated) break;
			found.push(request);
		}

		return {
			Requests: found.reverse(),
			Last: this.#lastNumber,
			HasGap: isContinuation && (isTruncated || this.#lastDroppedNumber > After),
		};
	}
}

function addressMatcher(address: string): (request: RequestRecord) => boolean {
	if (address === "") return () => true;
	const { host, path, port } = parseRouteAddress(address);
	if (port !== 0) return ({ Host }) => Host === `:${port}`;

	return ({ Host, Path }) =>
		(Host === host || wildcardForHost(Host) === host) &&
		(path === "" || `${Path.toLowerCase()}/`.startsWith(`${path}/`));
}
