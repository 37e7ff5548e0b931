import { hash } from "node:crypto";
import { InOrder } from "../../../lib/async/in-order.ts";
import { pause } from "../../../lib/env/index.ts";
import type { HostProvider } from "../../dns/host-records.ts";
import { DnsError, type DnsProvider, type Zone } from "../../dns/provider.ts";
import { minuteMs } from "../order-limits.ts";
import type { Secret } from "../secret.ts";
import type { SharedRecords } from "../store.ts";
import { challengeName, hasWildcard } from "../subjects.ts";
import { AcmeError, type Challenge } from "./ca.ts";
import { ChallengeRecords } from "./challenge-records.ts";
import type { ChallengeTarget } from "./challenge-target.ts";
import { namesBetween, planCopies, removeCopies } from "./wildcard-copies.ts";
import { findChallengeTarget, type ZoneDependencies, zoneTarget } from "./zone-target.ts";

interface Dependencies extends Omit<ZoneDependencies, "provider"> {
	readonly provider: (DnsProvider & HostProvider) | undefined;
	/** The user's DNS command. It handles either all hosts, or only the wildcards outside the provider's zones. */
	readonly command: { readonly isForAll: boolean; targetFor(name: string): ChallengeTarget } | undefined;
	/** A fixed time to wait for new records, instead of polling the name servers. */
	readonly waitMs: number | undefined;
	readonly records: SharedRecords;
	readonly secret: Secret;
}

/** Returns why HTTP requests for a host do not reach a balancer, or undefined if they do. */
type HttpCheck = (host: string) => Promise<string | undefined>;

/**
 * Publishes a challenge's TXT records. `copyError` is set if a wildcard record could not be copied, in which case the
 * TXT records may hide that wildcard.
 */
type Publish = (copyError?: DnsError) => Promise<void>;

/** The most DNS zone lookups that `check` runs at the same time. */
const lookupsMax = 8;
/** How long a successful propagation test of a zone is trusted. */
const trialValidMs = 10 * minuteMs;

/**
 * Decides whether a subject (a host, a wildcard, or a domain with its wildcard) is validated with the DNS-01 or the
 * HTTP-01 challenge, and publishes the TXT records for DNS-01.
 *
 * A TXT record below a host makes the host's name exist in DNS, so a wildcard record no longer matches it. To keep such
 * hosts resolvable, they get temporary copies of the wildcard record (see wildcard-copies.ts).
 */
export class DnsChallenges {
	readonly records: ChallengeRecords;
	readonly #deps: Dependencies;
	/** The queues among which `check` distributes its lookups, to limit their concurrency. */
	readonly #lookupQueues = new Map<number, InOrder>();
	/**
	 * One queue for each name directly below a zone, such as `shop.example.com`. Challenges under such a name run one at
	 * a time if they need wildcard copies, because they would share the copies.
	 */
	readonly #branchQueues = new Map<string, InOrder>();
	#lookupCount = 0;
	/** For each zone, the time until which we trust that new records propagate to its name servers. */
	readonly #propagationTrustedUntilMs = new Map<string | undefined, number>();

	constructor(deps: Dependencies) {
		this.#deps = deps;
		this.records = new ChallengeRecords({
			...deps,
			targetFor: (name, zone) => this.#targetForTrackedRecord(name, zone),
			removeCopies: async (name, copies) => {
				const { zone, provider } = await this.#requireZone(name);
				await removeCopies(copies, zone, provider);
			},
		});
	}

	/**
	 * Runs the HTTP reachability check for a host that is outside the DNS provider's zones, and returns the problem if it
	 * fails. Other hosts pass without a check. So do hosts whose zone lookup fails, because `prepare` handles that
	 * failure, and a failed check would only delay the order.
	 */
	async check(host: string, checkHttp: HttpCheck, signal: AbortSignal): Promise<string | undefined> {
		const index = this.#lookupCount++ % lookupsMax;
		const queue = this.#lookupQueues.get(index) ?? new InOrder();
		this.#lookupQueues.set(index, queue);

		const found = await queue.run(() => this.#findTarget(host, signal));
		const needsHttp = typeof found === "string";
		if (!needsHttp) return undefined;

		const problem = await checkHttp(host);
		if (problem === undefined || this.#deps.provider === undefined) return problem;

		// The user has configured a DNS provider, so also explain why it is not used for this host.
		return `${problem}; ${found}`;
	}

	/**
	 * Chooses the challenge for an order. For DNS-01 it adds and removes a trial record, because that is the only way to
	 * verify write permission. `hasFailed` says whether an earlier order for this subject has failed. Error: `AcmeError`.
	 */
	async prepare(subject: string, checkHttp: HttpCheck, signal: AbortSignal, hasFailed: boolean): Promise<Challenge> {
		const { clock, log, command, waitMs } = this.#deps;
		const found = await this.#findTarget(subject, signal);

		// Wildcards require DNS-01. Other hosts can use HTTP-01 instead.
		if (!hasWildcard(subject)) {
			if (typeof found === "string") return "http-01";
			// The zone lookup has failed, so the host may well be outside the provider's zones. If HTTP works, use it, so
			// that the renewal does not depend on a provider that the host may not need.
			if (found instanceof DnsError && (await checkHttp(subject)) === undefined) {
				log.warn(
					`using the HTTP-01 challenge for ${subject}, because its DNS zone could not be determined: ${found.message}`,
				);
				return "http-01";
			}
		}

		const target = requireTarget(found);
		// A command that is used only for wildcards gets no trial.
		if (target.zone === undefined && !command?.isForAll) return "dns-01";

		const values = [hash("sha256", `disco's trial for ${subject}`, "base64url")];
		const testPropagation = async () => {
			const isRecentlyTested = clock.nowMs() < (this.#propagationTrustedUntilMs.get(target.zone) ?? 0);
			if (waitMs !== undefined || isRecentlyTested) return;

			await target.wait(values, { isTrial: true, signal });
			this.#propagationTrustedUntilMs.set(target.zone, clock.nowMs() + trialValidMs);
		};

		let challenge: Challenge = "dns-01";
		await this.#publishPreservingWildcard(target, async (copyError) => {
			if (copyError !== undefined) {
				// Prefer HTTP-01, which cannot hide the wildcard. It gets only one attempt, because the CA may be unable to
				// reach the host even though this machine can.
				const mayUseHttp = !hasFailed && !hasWildcard(subject) && (await checkHttp(subject)) === undefined;
				if (mayUseHttp) challenge = "http-01";

				const consequence = mayUseHttp
					? "the HTTP-01 challenge will be used instead of DNS-01"
					: `${subject} may stop resolving while its certificate is being ordered`;
				log.warn(
					`cannot copy the wildcard DNS record that covers ${subject} (${copyError.message}), so ${consequence}; give the host its own DNS record`,
				);
			}

			if (challenge === "dns-01") await this.records.withTxtRecords(target, values, testPropagation);
		});

		return challenge;
	}

	/**
	 * Publishes the TXT records of a subject's challenges, waits for them to propagate, runs `validate`, and removes them
	 * again. Error: `AcmeError`.
	 */
	async withTxtRecords(
		subject: string,
		values: readonly string[],
		validate: () => Promise<void>,
		signal: AbortSignal,
	): Promise<void> {
		const { clock, waitMs } = this.#deps;
		const found = await this.#findTarget(subject, signal);
		// DNS-01 was possible when the order began, so the options or the provider's zones have changed since then.
		if (typeof found === "string") throw new AcmeError("host", found);
		const target = requireTarget(found);

		const work = async () => {
			await (waitMs === undefined ? target.wait(values, { isTrial: false, signal }) : pause(waitMs, clock, signal));
			signal.throwIfAborted();
			await validate();
		};
		await this.#publishPreservingWildcard(target, () => this.records.withTxtRecords(target, values, work));
	}

	/**
	 * Runs `publish`. If its TXT records would hide a wildcard record from some hosts, those hosts get copies of the
	 * wildcard while it runs. Error: `AcmeError`.
	 */
	async #publishPreservingWildcard({ name, zone }: ChallengeTarget, publish: Publish): Promise<void> {
		try {
			// Without a known zone, or without a name between the record and the zone, there is nothing to copy.
			const branch = zone && namesBetween(name, zone).at(-1);
			if (branch === undefined) return await publish();

			const queue = this.#branchQueues.get(branch) ?? new InOrder();
			this.#branchQueues.set(branch, queue);
			const isPublished = await queue.run(() => this.#publishIfCopiesNeeded(name, publish));

			// No copies are needed, so publish outside the queue, concurrently with other challenges.
			if (!isPublished) await publish();
		} catch (error) {
			throw error instanceof DnsError ? toPendingError(error) : error;
		}
	}

	/**
	 * If a TXT record at this name would hide a wildcard, adds the wildcard copies, runs `publish`, and returns true.
	 * Otherwise returns false without calling `publish`.
	 */
	async #publishIfCopiesNeeded(name: string, publish: Publish): Promise<boolean> {
		const { zone, provider } = await this.#requireZone(name);
		const changes = await planCopies(name, zone, provider).catch(asRejection);
		if (changes instanceof DnsError) {
			await publish(changes);
			return true;
		}
		if (changes.length === 0) return false;

		const copies = changes.flatMap(({ add }) => add);
		await this.records.withCopies(name, copies, async () => {
			const copyError = await provider.changeHosts(zone, changes).then(() => undefined, asRejection);
			await publish(copyError);
		});
		return true;
	}

	/**
	 * Finds where to publish a subject's TXT records. Returns the target, a string that explains why DNS-01 is not
	 * available for the subject, or the error that prevented the lookup.
	 */
	async #findTarget(subject: string, signal: AbortSignal): Promise<ChallengeTarget | string | DnsError> {
		const { provider, command } = this.#deps;
		const name = challengeName(subject);
		signal.throwIfAborted();

		try {
			const found =
				provider === undefined
					? "-dns-provider is not set"
					: await findChallengeTarget(name, { ...this.#deps, provider });
			const isForCommand = command !== undefined && (command.isForAll || hasWildcard(subject));
			return typeof found === "string" && isForCommand ? command.targetFor(name) : found;
		} catch (error) {
			if (error instanceof DnsError) return error;
			throw error;
		}
	}

	/**
	 * Returns the target of a record that was published earlier. A record without a zone was set by the user's command.
	 */
	async #targetForTrackedRecord(name: string, zoneName: string | undefined): Promise<ChallengeTarget> {
		const { command } = this.#deps;
		if (zoneName === undefined && command !== undefined) return command.targetFor(name);
		const { zone, provider } = await this.#requireZone(name);
		return zoneTarget(zone, name, { ...this.#deps, provider });
	}

	async #requireZone(name: string): Promise<{ readonly zone: Zone; readonly provider: DnsProvider & HostProvider }> {
		const { provider } = this.#deps;
		const zone = await provider?.findZone(name);
		if (provider === undefined || zone === undefined)
			throw new DnsError("this balancer has no DNS provider for the record's zone");
		return { zone, provider };
	}
}

function requireTarget(found: ChallengeTarget | string | DnsError): ChallengeTarget {
	if (typeof found === "string")
		throw new AcmeError("host", `${found}; check the domain name and which zones the credentials can access`);
	if (found instanceof DnsError) throw toPendingError(found);
	return found;
}

/**
 * Wraps a provider failure in an error with the scope `pending`. The order then stays open and is resumed later, so
 * that no additional order counts against the CA's rate limits.
 */
function toPendingError(error: DnsError): AcmeError {
	return new AcmeError("pending", error.message, error);
}

/** Returns the error if the provider rejected the request. Rethrows it if the provider is merely unavailable. */
function asRejection(error: unknown): DnsError {
	if (error instanceof DnsError && error.retryAtMs === undefined) return error;
	throw error;
}
