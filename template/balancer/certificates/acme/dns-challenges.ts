import { hash } from "node:crypto";
import { InOrder } from "../../../../lib/async/in-order.ts";
import { pause } from "../../../../lib/env/index.ts";
import type { HostProvider } from "../../dns/host-records.ts";
import { DnsError, type DnsProvider, type Zone } from "../../dns/provider.ts";
import { minuteMs } from "../order-limits.ts";
import type { Secret } from "../secret.ts";
import type { Records } from "../store.ts";
import { challengeName, hasWildcard } from "../subjects.ts";
import { AcmeError, type Challenge } from "./ca.ts";
import type { ChallengePlace } from "./challenge-place.ts";
import { ChallengeRecords } from "./challenge-records.ts";
import { namesBetween, planCopies, removeCopies } from "./wildcard-copies.ts";
import { findPlace, type ZoneDependencies, zonePlace } from "./zone-place.ts";

interface Dependencies extends Omit<ZoneDependencies, "provider"> {
	readonly provider: (DnsProvider & HostProvider) | undefined;
	/** The user's DNS command. It handles either all hosts, or only the wildcards outside the provider's zones. */
	readonly command: { readonly isForAll: boolean; placeOf(name: string): ChallengePlace } | undefined;
	/** A fixed time to wait for new records, instead of polling the name servers. */
	readonly waitMs: number | undefined;
	readonly records: Records;
	readonly secret: Secret;
}

/** Returns why HTTP requests for a host do not reach a balancer, or undefined if they do. */
type HttpCheck = (host: string) => Promise<string | undefined>;

/** Publishes TXT records. `rejection` is set if the wildcard could not be copied, so the records may hide it. */
type Publish = (rejection?: DnsError) => Promise<void>;

const lookupsMax = 8;
const trialValidMs = 10 * minuteMs;

/** Decides which subjects are validated by DNS, and publishes their records. */
export class DnsChallenges {
	readonly records: ChallengeRecords;
	readonly #deps: Dependencies;
	readonly #lanes = new Map<number, InOrder>();
	/**
	 * Challenges under the same name run one at a time while they need wildcard copies, because they would share the
	 * copies.
	 */
	readonly #branches = new Map<string, InOrder>();
	#lookups = 0;
	/** For each zone, the time until which we trust that new records propagate to its name servers. */
	readonly #provenUntilMs = new Map<string | undefined, number>();

	constructor(deps: Dependencies) {
		this.#deps = deps;
		this.records = new ChallengeRecords({
			...deps,
			placeOf: (name, zone) => this.#trackedPlace(name, zone),
			removeCopies: async (name, copies) => {
				const { zone, provider } = await this.#requireZone(name);
				await removeCopies(copies, zone, provider);
			},
		});
	}

	/**
	 * Checks a host if it needs the HTTP challenge. Provider failures are left to `prepare`, because a failed check only
	 * delays an order.
	 */
	async check(host: string, checkHttp: HttpCheck, signal: AbortSignal): Promise<string | undefined> {
		const index = this.#lookups++ % lookupsMax;
		const lane = this.#lanes.get(index) ?? new InOrder();
		this.#lanes.set(index, lane);
		const place = await lane.run(() => this.#find(host, signal));
		if (typeof place !== "string") return undefined;

		const problem = await checkHttp(host);
		return problem === undefined || this.#deps.provider === undefined ? problem : `${problem}; ${place}`;
	}

	/**
	 * Chooses the challenge. For DNS it adds and removes a trial record, because that is the only way to verify write
	 * permission. Error: `AcmeError`.
	 */
	async prepare(subject: string, checkHttp: HttpCheck, signal: AbortSignal, hasFailed: boolean): Promise<Challenge> {
		const { clock, log, command, waitMs } = this.#deps;
		const found = await this.#find(subject, signal);
		if (!hasWildcard(subject)) {
			if (typeof found === "string") return "http-01";
			// The host may be outside the provider's zones, in which case its renewal must not depend on the provider.
			if (found instanceof DnsError && (await checkHttp(subject)) === undefined) {
				log.warn(
					`using the HTTP-01 challenge for ${subject}, because its DNS zone could not be determined: ${found.message}`,
				);
				return "http-01";
			}
		}

		const place = requirePlace(found);
		if (place.zone === undefined && !command?.isForAll) return "dns-01";

		const values = [hash("sha256", `disco's trial for ${subject}`, "base64url")];
		const trial = async () => {
			if (waitMs !== undefined || clock.nowMs() < (this.#provenUntilMs.get(place.zone) ?? 0)) return;
			await place.wait(values, { isTrial: true, signal });
			this.#provenUntilMs.set(place.zone, clock.nowMs() + trialValidMs);
		};

		let challenge: Challenge = "dns-01";
		await this.#preservingWildcard(place, async (rejection) => {
			if (rejection !== undefined) {
				// The CA may be unable to reach what this machine can reach, so HTTP gets only one attempt.
				const mayUseHttp = !hasFailed && !hasWildcard(subject) && (await checkHttp(subject)) === undefined;
				if (mayUseHttp) challenge = "http-01";

				const effect = mayUseHttp
					? "will use the HTTP-01 challenge"
					: "may not resolve while its certificate is ordered";
				log.warn(
					`${subject} ${effect}, because the wildcard record above it cannot be copied: ${rejection.message}; give the host its own record`,
				);
			}
			if (challenge === "dns-01") await this.records.during(place, values, trial);
		});
		return challenge;
	}

	/** Publishes the values of a subject's challenges while `validate` runs. Error: `AcmeError`. */
	async during(
		subject: string,
		values: readonly string[],
		validate: () => Promise<void>,
		signal: AbortSignal,
	): Promise<void> {
		const { clock, waitMs } = this.#deps;
		const found = await this.#find(subject, signal);
		// The options or the zones have changed since the order began.
		if (typeof found === "string") throw new AcmeError("host", found);
		const place = requirePlace(found);

		const work = async () => {
			await (waitMs === undefined ? place.wait(values, { isTrial: false, signal }) : pause(waitMs, clock, signal));
			signal.throwIfAborted();
			await validate();
		};
		await this.#preservingWildcard(place, () => this.records.during(place, values, work));
	}

	/**
	 * Runs `publish`. If its records would hide a wildcard from some hosts, those hosts get copies of the wildcard in the
	 * meantime. Error: `AcmeError`.
	 */
	async #preservingWildcard({ name, zone }: ChallengePlace, publish: Publish): Promise<void> {
		try {
			const branch = zone && namesBetween(name, zone).at(-1);
			if (branch === undefined) return await publish();

			const queue = this.#branches.get(branch) ?? new InOrder();
			this.#branches.set(branch, queue);
			const isPublished = await queue.run(() => this.#publishIfHiding(name, publish));
			if (!isPublished) await publish();
		} catch (error) {
			throw error instanceof DnsError ? toPendingError(error) : error;
		}
	}

	/** Publishes with wildcard copies. Returns false without publishing if a record at this name hides no wildcard. */
	async #publishIfHiding(name: string, publish: Publish): Promise<boolean> {
		const { zone, provider } = await this.#requireZone(name);
		const changes = await planCopies(name, zone, provider).catch(asRejection);
		if (changes instanceof DnsError) {
			await publish(changes);
			return true;
		}
		if (changes.length === 0) return false;

		const copies = changes.flatMap(({ add }) => add);
		await this.records.withCopies(name, copies, async () => {
			const rejection = await provider.changeHosts(zone, changes).then(() => undefined, asRejection);
			await publish(rejection);
		});
		return true;
	}

	/**
	 * Finds where to publish a subject's challenge. Returns the place, a string that explains why there is none, or the
	 * error that prevented the lookup.
	 */
	async #find(subject: string, signal: AbortSignal): Promise<ChallengePlace | string | DnsError> {
		const { provider, command } = this.#deps;
		const name = challengeName(subject);
		signal.throwIfAborted();

		try {
			const found =
				provider === undefined ? "-dns-provider is not set" : await findPlace(name, { ...this.#deps, provider });
			const isForCommand = command !== undefined && (command.isForAll || hasWildcard(subject));
			return typeof found === "string" && isForCommand ? command.placeOf(name) : found;
		} catch (error) {
			if (error instanceof DnsError) return error;
			throw error;
		}
	}

	async #trackedPlace(name: string, zoneName: string | undefined): Promise<ChallengePlace> {
		const { command } = this.#deps;
		if (zoneName === undefined && command !== undefined) return command.placeOf(name);
		const { zone, provider } = await this.#requireZone(name);
		return zonePlace(zone, name, { ...this.#deps, provider });
	}

	async #requireZone(name: string): Promise<{ readonly zone: Zone; readonly provider: DnsProvider & HostProvider }> {
		const { provider } = this.#deps;
		const zone = await provider?.findZone(name);
		if (provider === undefined || zone === undefined)
			throw new DnsError("this balancer has no DNS provider for the record's zone");
		return { zone, provider };
	}
}

function requirePlace(found: ChallengePlace | string | DnsError): ChallengePlace {
	if (typeof found === "string")
		throw new AcmeError("host", `${found}; check the domain name and which zones the credentials can access`);
	if (found instanceof DnsError) throw toPendingError(found);
	return found;
}

/**
 * Wraps a provider failure in an error that keeps the order open, so that the failure does not cost an additional
 * order.
 */
function toPendingError(error: DnsError): AcmeError {
	return new AcmeError("pending", error.message, error);
}

/** Returns the error if the provider rejected the request. Rethrows it if the provider is merely unavailable. */
function asRejection(error: unknown): DnsError {
	if (error instanceof DnsError && error.retryAtMs === undefined) return error;
	throw error;
}
