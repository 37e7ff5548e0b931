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
	/** The user's command. It serves the wildcards outside of the provider's zones, or all hosts. */
	readonly command: { readonly isForAll: boolean; placeOf(name: string): ChallengePlace } | undefined;
	/** A fixed wait for new records, which replaces the questions to name servers. */
	readonly waitMs: number | undefined;
	readonly records: Records;
	readonly secret: Secret;
}

/** Returns why a host does not reach a balancer by HTTP; undefined if it does. */
type HttpCheck = (host: string) => Promise<string | undefined>;

/** Publishes TXT records. `refusal` says why they may hide a wildcard. */
type Publish = (refusal?: DnsError) => Promise<void>;

const lookupsMax = 8;
const trialValidMs = 10 * minuteMs;

/** Decides which subjects are validated by DNS, and publishes their records. */
export class DnsChallenges {
	readonly records: ChallengeRecords;
	readonly #deps: Dependencies;
	readonly #lanes = new Map<number, InOrder>();
	/** Challenges below one name take turns while they need wildcard copies, because they would share them. */
	readonly #branches = new Map<string, InOrder>();
	#lookups = 0;
	/** Until when each zone is known to pass new records on to its name servers. */
	readonly #provenUntilMs = new Map<string | undefined, number>();

	constructor(deps: Dependencies) {
		this.#deps = deps;
		this.records = new ChallengeRecords({
			...deps,
			placeOf: (name, zone) => this.#notedPlace(name, zone),
			removeCopies: async (name, copies) => {
				const { zone, provider } = await this.#zoneOf(name);
				await removeCopies(copies, zone, provider);
			},
		});
	}

	/** Checks a host that needs HTTP. Failures of the provider are left to `prepare`, because a failed check only delays an order. */
	async check(host: string, checkHttp: HttpCheck, signal: AbortSignal): Promise<string | undefined> {
		const index = this.#lookups++ % lookupsMax;
		const lane = this.#lanes.get(index) ?? new InOrder();
		this.#lanes.set(index, lane);
		const place = await lane.run(() => this.#find(host, signal));
		if (typeof place !== "string") return undefined;
		const problem = await checkHttp(host);
		return problem === undefined || this.#deps.provider === undefined ? problem : `${problem}; ${place}`;
	}

	/** Chooses the challenge. For DNS it adds and removes a record, because only that proves the right to write. Error: `AcmeError`. */
	async prepare(subject: string, checkHttp: HttpCheck, signal: AbortSignal, hasFailed: boolean): Promise<Challenge> {
		const { clock, log, command, waitMs } = this.#deps;
		const found = await this.#find(subject, signal);
		if (!hasWildcard(subject)) {
			if (typeof found === "string") return "http-01";
			// The host may be outside of the provider's zones, and its renewal must then not depend on the provider.
			if (found instanceof DnsError && (await checkHttp(subject)) === undefined) {
				log.warn(`ordering ${subject} by HTTP, because its zone is unknown: ${found.message}`);
				return "http-01";
			}
		}
		const place = usable(found);
		if (place.zone === undefined && !command?.isForAll) return "dns-01";
		const values = [hash("sha256", `disco's trial for ${subject}`, "base64url")];
		const trial = async () => {
			if (waitMs !== undefined || clock.nowMs() < (this.#provenUntilMs.get(place.zone) ?? 0)) return;
			await place.wait(values, { isTrial: true, signal });
			this.#provenUntilMs.set(place.zone, clock.nowMs() + trialValidMs);
		};

		let challenge: Challenge = "dns-01";
		await this.#keepingWildcard(place, async (refusal) => {
			if (refusal !== undefined) {
				// The CA may not reach what this machine reaches, so HTTP gets only one attempt.
				const mayUseHttp = !hasFailed && !hasWildcard(subject) && (await checkHttp(subject)) === undefined;
				if (mayUseHttp) challenge = "http-01";

				const effect = mayUseHttp ? "is ordered by HTTP" : "may have no address during its order";
				log.warn(
					`${subject} ${effect}, because the wildcard record above it cannot be copied: ${refusal.message}; give the host its own record`,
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
		const place = usable(found);
		const work = async () => {
			await (waitMs === undefined ? place.wait(values, { isTrial: false, signal }) : pause(waitMs, clock, signal));
			signal.throwIfAborted();
			await validate();
		};
		await this.#keepingWildcard(place, () => this.records.during(place, values, work));
	}

	/** Runs `publish` while the hosts that its records would take out of a wildcard have copies of it. Error: `AcmeError`. */
	async #keepingWildcard({ name, zone }: ChallengePlace, publish: Publish): Promise<void> {
		try {
			const branch = zone && namesBetween(name, zone).at(-1);
			if (branch === undefined) return await publish();

			const turns = this.#branches.get(branch) ?? new InOrder();
			this.#branches.set(branch, turns);
			const isPublished = await turns.run(() => this.#publishIfHiding(name, publish));
			if (!isPublished) await publish();
		} catch (error) {
			throw error instanceof DnsError ? postponed(error) : error;
		}
	}

	/** Returns false, and does nothing, if a record at this name hides no wildcard. */
	async #publishIfHiding(name: string, publish: Publish): Promise<boolean> {
		const { zone, provider } = await this.#zoneOf(name);
		const changes = await planCopies(name, zone, provider).catch(asRefusal);
		if (changes instanceof DnsError) {
			await publish(changes);
			return true;
		}
		if (changes.length === 0) return false;

		const copies = changes.flatMap(({ add }) => add);
		await this.records.withCopies(name, copies, async () => {
			const refusal = await provider.changeHosts(zone, changes).then(() => undefined, asRefusal);
			await publish(refusal);
		});
		return true;
	}

	/** Returns the place, why the subject has none, or why this is unknown. */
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

	async #notedPlace(name: string, zoneName: string | undefined): Promise<ChallengePlace> {
		const { command } = this.#deps;
		if (zoneName === undefined && command !== undefined) return command.placeOf(name);
		const { zone, provider } = await this.#zoneOf(name);
		return zonePlace(zone, name, { ...this.#deps, provider });
	}

	async #zoneOf(name: string): Promise<{ readonly zone: Zone; readonly provider: DnsProvider & HostProvider }> {
		const { provider } = this.#deps;
		const zone = await provider?.findZone(name);
		if (provider === undefined || zone === undefined)
			throw new DnsError("this balancer has no DNS provider for its zone");
		return { zone, provider };
	}
}

function usable(found: ChallengePlace | string | DnsError): ChallengePlace {
	if (typeof found === "string")
		throw new AcmeError("host", `${found}; check the domain, and the zones that the credentials may use`);
	if (found instanceof DnsError) throw postponed(found);
	return found;
}

/** Keeps an order open, so that a failure of the provider costs no further one. */
function postponed(error: DnsError): AcmeError {
	return new AcmeError("pending", error.message, error);
}

/** Returns the error if the provider has refused a request, and throws it if the provider is only unavailable. */
function asRefusal(error: unknown): DnsError {
	if (error instanceof DnsError && error.retryAtMs === undefined) return error;
	throw error;
}
