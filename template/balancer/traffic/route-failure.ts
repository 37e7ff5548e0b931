import { hash } from "node:crypto";
import type { Clock } from "../../../lib/env/index.ts";
import { failingClientsMin } from "../../../lib/routes/index.ts";
import type { AbandonedRequests } from "./abandoned-requests.ts";
import { clientMemoryMs, type FailedClients } from "./failed-clients.ts";
import { FailureStreak, type InconclusiveResponses } from "./failure-streak.ts";
import type { FailingProbes, ProbeFindings } from "./probes/findings.ts";
import { RecentVisits, type Visits } from "./visits.ts";

/**
 * Probes must keep failing for this long, so that a restart is not reported and there is time to observe the visitors'
 * requests.
 */
const probesFailMs = 10_000;
/**
 * The failures of fewer than `failingClientsMin` clients are reported once they have lasted this long, because an API
 * may have only one caller.
 */
const fewClientsMs = 300_000;
/** A streak that has not become a problem is forgotten after this long without a failure. */
const forgetMs = 120_000;
/** Probes confirm the failures of visitors up to this long before they began, because a probe may wait for a minute. */
const probeDelayMsMax = 65_000;
/**
 * The successful requests per failure that the stylesheets and images of an error page can explain: for several
 * clients, and for fewer, who may be scanners.
 */
const assetsMax = { severalClients: 20, fewClients: 4 };

export interface RouteProblem {
	/** If false, the problem is only a warning. */
	readonly isDown: boolean;
	readonly text: string;
	/** Whether most of the failures are visitors who gave up waiting. */
	readonly isHang?: boolean;
	/** The start of the incident, in RFC 3339. */
	readonly since: string;
	/**
	 * What has revealed the problem:
	 * - `probes`: the probes fail on all instances.
	 * - `instance`: the probes fail on some instances that still get requests.
	 * - `counts`: most of the visitors' requests fail.
	 */
	readonly evidence: "probes" | "instance" | "counts";
}

/** A problem whose start is given in monotonic time. */
interface Verdict extends Omit<RouteProblem, "since"> {
	readonly sinceMs: number;
}

/** The facts from HAProxy's log. */
interface LoggedFailures {
	readonly clients: FailedClients;
	readonly abandoned: Pick<AbandonedRequests, "hasSeveralPaths">;
	readonly isFrontPage: (path: string) => boolean;
}

type FailingEverywhere = Extract<ProbeFindings, { state: "fails" }>;

/**
 * Decides whether a route as a whole is failing (docs/internals/traffic.md). Only the visitors' requests can show that
 * it is down, and the probes confirm that.
 */
export class RouteFailure {
	readonly #logged: LoggedFailures;
	readonly #recent = new RecentVisits();
	#streak: FailureStreak | undefined;
	#probeWorks = false;
	/** When a visitor last got an error, and when one was last left without a response. */
	#errorAtMs = -Infinity;
	#unansweredAtMs = -Infinity;
	#verdict: (Verdict & RouteProblem) | undefined;
	#failingClients: readonly string[] | undefined;

	constructor(logged: LoggedFailures) {
		this.#logged = logged;
	}

	/** The current problem, or undefined while the route works. The same object is returned until the problem changes. */
	get problem(): RouteProblem | undefined {
		return this.#verdict;
	}

	/**
	 * Hashes of the clients in a lasting streak. If they are too few for a problem, the leader adds them to those of
	 * the other balancers. Like a problem, they stay until a success. The same array is returned until they change.
	 */
	get failingClients(): readonly string[] | undefined {
		return this.#failingClients;
	}

	/** Whether the route has a problem or a lasting streak of failures, in which case new instances need a probe. */
	get isSuspect(): boolean {
		return this.#verdict !== undefined || this.#streak?.hasLasted === true;
	}

	/** Whether most of the current failures come from the forward auth service. */
	get isForwardAuthSuspect(): boolean {
		return this.#streak !== undefined && isForwardAuthFailure(this.#streak);
	}

	addPeriod(visits: Visits, nowMs: number): void {
		this.#recent.add(visits);
		if (visits.failed > visits.gaveUp) this.#errorAtMs = nowMs;
		if (visits.unanswered > 0) this.#unansweredAtMs = nowMs;

		if (this.#streak === undefined) this.#streak = FailureStreak.begin(visits);
		else this.#streak.add(visits);

		const isForgotten = this.#verdict === undefined && nowMs - (this.#streak?.lastMs ?? nowMs) > forgetMs;
		const hasRecovered = this.#streak?.hasRecovered(nowMs, this.#inconclusiveResponses) ?? visits.succeeded > 0;
		if (isForgotten || hasRecovered) this.#streak = undefined;
		if (hasRecovered) this.#failingClients = undefined;
	}

	#updateFailingClients(): void {
		const streak = this.#streak;
		if (!streak?.hasLasted) return;

		const clients = this.#logged.clients.list(streak.startMs).slice(0, failingClientsMin);
		const hashes = clients.map((client) => hash("sha256", client, "hex").slice(0, 8)).sort();
		if (hashes.join() !== (this.#failingClients ?? []).join()) this.#failingClients = hashes;
	}

	/**
	 * Returns which responses do not prove that the route has recovered. If only the visitors' requests have revealed the
	 * problem, the site is partly working: it can still send 4xx responses, and if its probe works, any others too.
	 */
	get #inconclusiveResponses(): InconclusiveResponses {
		const streak = this.#streak;
		if (streak === undefined || this.#verdict?.evidence !== "counts" || describeBalancerCause(streak) !== undefined)
			return "none";

		return this.#probeWorks ? "all" : "4xx";
	}

	/** Updates `problem` from the latest probe results and the visitors' requests. */
	decide(probes: ProbeFindings, clock: Clock): void {
		const nowMs = clock.monotonicMs();
		this.#probeWorks = probes.state === "works";
		if (this.#hasProbeEndedStreak(probes)) {
			this.#streak = undefined;
			this.#failingClients = undefined;
		}
		this.#updateFailingClients();

		const previous = this.#verdict;
		const next = this.#diagnose(probes, nowMs);
		if (next?.text === previous?.text && next?.isDown === previous?.isDown) return;

		// An outage keeps its start time when its evidence changes, but does not inherit the start time of an earlier
		// warning.
		const continues = previous !== undefined && (previous.isDown || !next?.isDown);
		const toWallTime = (monotonicMs: number) => new Date(clock.nowMs() - nowMs + monotonicMs).toISOString();
		const since = continues ? previous.since : toWallTime(next?.sinceMs ?? 0);
		this.#verdict = next && { ...next, since };
	}

	/**
	 * Returns whether a successful probe shows that the streak is over. A probe can succeed throughout a streak, so it
	 * only counts if something has changed: either the probes were failing before, or they began to succeed after the
	 * last failure, as with new instances.
	 */
	#hasProbeEndedStreak(probes: ProbeFindings): boolean {
		const streak = this.#streak;
		if (streak === undefined || isForwardAuthFailure(streak)) return false;
		if (probes.state !== "works" && probes.state !== "responds") return false;

		return this.#verdict?.evidence === "probes" || probes.sinceMs > streak.lastMs;
	}

	/** Returns the route's current problem, if any. While the evidence is not conclusive, the previous verdict stays. */
	#diagnose(probes: ProbeFindings, nowMs: number): Verdict | undefined {
		const hasLasted = ({ sinceMs }: FailingProbes) => nowMs - sinceMs >= probesFailMs;
		const streak = this.#streak;

		if (probes.state === "fails") return hasLasted(probes) ? this.#judgeFailingProbes(probes) : this.#verdict;

		// Probes bypass forward auth, so their success says nothing about it.
		if (streak?.hasLasted && isForwardAuthFailure(streak)) return this.#diagnoseStreak(streak, "off");

		if (probes.state === "unknown") {
			const hasRecovered = this.#verdict?.evidence === "counts" && streak === undefined;
			return hasRecovered ? undefined : this.#verdict;
		}

		const streakVerdict = streak?.hasLasted ? this.#diagnoseStreak(streak, probes.state) : undefined;
		const failing = "failing" in probes ? probes.failing : undefined;
		if (streakVerdict?.isDown || failing === undefined || !hasLasted(failing)) return streakVerdict;

		return { evidence: "instance", isDown: false, ...failing };
	}

	/** Reports the route as down if its visitors fail as the probes do, and otherwise warns. */
	#judgeFailingProbes(probes: FailingEverywhere): Verdict {
		const { text, sinceMs } = probes;

		if (this.#doVisitorsFail(probes)) {
			// If a warning turns into an outage, the outage starts with the latest requests, and not with the first failed
			// probe.
			const wasWarning = this.#verdict?.isDown === false;
			const downSinceMs = wasWarning ? Math.max(sinceMs, this.#recent.since(sinceMs).lastMs) : sinceMs;
			return { evidence: "probes", isDown: true, text, sinceMs: downSinceMs };
		}

		const streak = this.#streak;
		const hang = streak?.hasLasted && streak.isHang ? this.#diagnoseStreak(streak, "responds") : undefined;
		const advice = "but few or no visitors fail; if that path is not meant to work, set ROUTE_PROBE to a different one";
		return hang ?? { evidence: "probes", isDown: false, text: `${text}, ${advice}`, sinceMs };
	}

	/** Returns whether the visitors' requests show the outage that the probes suggest. */
	#doVisitorsFail({ sinceMs, isHanging }: FailingEverywhere): boolean {
		const wasDown = this.#verdict?.isDown === true;
		const wasWarning = this.#verdict?.evidence === "probes" && !wasDown;

		// One client's errors on other pages must outweigh the earlier successes, because the probe may always have failed.
		const { clients, isFrontPage } = this.#logged;
		const failedSinceMs = sinceMs - probeDelayMsMax;
		const hasFrontPage = clients.count(failedSinceMs, ({ path }) => isFrontPage(path)) > 0;
		const isIsolated = !wasDown && !isHanging && !hasFrontPage && clients.count(failedSinceMs) < 2;

		// A probe that gets its error immediately says nothing about visitors who wait.
		const { succeeded, lastMs, ...failures } = this.#recent.since(isIsolated ? -Infinity : sinceMs);
		const lost = isHanging ? failures.lost : failures.errors;
		const failedAtMs = Math.max(this.#errorAtMs, isHanging ? this.#unansweredAtMs : -Infinity);
		if (!wasDown && failedAtMs < failedSinceMs) return false;

		// It takes clearer numbers to change a verdict than to reach the first one, so that the verdict does not flap.
		let mostSucceed = succeeded > lost;
		if (wasDown) mostSucceed = succeeded >= 5 && succeeded > 3 * lost;
		else if (wasWarning && succeeded > 0) mostSucceed ||= lost < 3;
		if (!mostSucceed) return true;

		// If the front page fails, the requests that succeed may just be its redirect and the files of its error page.
		const frontPageClients = clients.count(
			Math.max(sinceMs - probesFailMs, lastMs - clientMemoryMs),
			(each) => (isHanging || !each.gaveUp) && (each.isFrontPage || isFrontPage(each.path)),
		);
		const assets = frontPageClients >= failingClientsMin ? assetsMax.severalClients : assetsMax.fewClients;
		return frontPageClients > 0 && assets * lost >= succeeded;
	}

	#diagnoseStreak(streak: FailureStreak, probe: "works" | "responds" | "off"): Verdict | undefined {
		const { startMs, lastMs, failed, succeeded, isHang } = streak;
		const { clients, abandoned } = this.#logged;
		const affectsSeveralClients = clients.count(startMs) >= failingClientsMin;
		const almostAllFail = failed >= 9 * succeeded;

		// Anyone can give up on purpose, so only a probe that hangs too makes a hang an outage.
		const cause = describeBalancerCause(streak);
		const worksInPart = cause === undefined && (probe === "works" || isHang);
		const isDown = !worksInPart && (affectsSeveralClients || almostAllFail);

		// Keep the previous verdict unless a warning has become an outage. Its text then keeps the original numbers, so it
		// is logged only once. An outage never turns back into a warning here; it only ends with the streak.
		const previous = this.#verdict?.evidence === "counts" ? this.#verdict : undefined;
		if (previous !== undefined && (previous.isDown || !isDown)) return previous;

		// A whole office may share an address. Unlike a forgotten tab, it waits for the front page or for several pages.
		const hasFrontPage = clients.count(startMs, (each) => each.gaveUp && each.isFrontPage) > 0;
		const isWidespread = affectsSeveralClients || (isHang && (hasFrontPage || abandoned.hasSeveralPaths(startMs)));
		if (!isDown && !isWidespread && lastMs - startMs < fewClientsMs) return undefined;

		const symptom = isHang ? "the site hangs, and visitors give up waiting" : "most requests fail";
		const remark = cause ?? (probe === "works" ? "although the probe works" : undefined);
		const text = [`${symptom}: ${streak.summary}`, remark].filter(Boolean).join(", ");
		return { evidence: "counts", isDown, isHang, text, sinceMs: startMs };
	}
}

const isForwardAuthFailure = ({ forwardAuthFailures, failed }: FailureStreak) => forwardAuthFailures > failed / 2;

/** Describes failures that originate in the balancer itself, and that probing the instances cannot reveal. */
function describeBalancerCause(streak: FailureStreak): string | undefined {
	if (isForwardAuthFailure(streak))
		return "because the forward auth service fails or does not respond (ROUTE_FORWARD_AUTH)";
	return streak.expiredHolds > streak.failed / 2 ? "because no instance accepts connections" : undefined;
}
