import type { Clock } from "../../../lib/env/index.ts";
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
 * Failures from fewer than `clientsMin` clients may come from a scanner or a forgotten browser tab. They are still
 * reported once they have lasted for `fewClientsMs`, because an API may have only one caller.
 */
const clientsMin = 3;
const fewClientsMs = 300_000;
/** A streak that has not become a problem is forgotten after this long without a failure. */
const forgetMs = 120_000;

export interface RouteProblem {
	/** If false, the problem is only a warning. */
	readonly isDown: boolean;
	readonly text: string;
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

/**
 * Decides from the visitors' requests and the probes whether a route as a whole is failing (docs/operate/traffic.md).
 */
export class RouteFailure {
	readonly #clients: FailedClients;
	readonly #recent = new RecentVisits();
	#streak: FailureStreak | undefined;
	#probeWorks = false;
	#verdict: (Verdict & RouteProblem) | undefined;

	constructor(clients: FailedClients) {
		this.#clients = clients;
	}

	/** The current problem, or undefined while the route works. The same object is returned until the problem changes. */
	get problem(): RouteProblem | undefined {
		return this.#verdict;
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

		if (this.#streak === undefined) this.#streak = FailureStreak.begin(visits);
		else this.#streak.add(visits);

		const isForgotten = this.#verdict === undefined && nowMs - (this.#streak?.lastMs ?? nowMs) > forgetMs;
		if (isForgotten || this.#streak?.hasRecovered(nowMs, this.#inconclusiveResponses)) this.#streak = undefined;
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
		if (this.#hasProbeEndedStreak(probes)) this.#streak = undefined;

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
		if (streak?.hasLasted && isForwardAuthFailure(streak)) {
			const probeWorks = false;
			return this.#diagnoseStreak(streak, probeWorks);
		}

		if (probes.state === "unknown") {
			const hasRecovered = this.#verdict?.evidence === "counts" && streak === undefined;
			return hasRecovered ? undefined : this.#verdict;
		}

		const streakVerdict = streak?.hasLasted ? this.#diagnoseStreak(streak, probes.state === "works") : undefined;
		const failing = "failing" in probes ? probes.failing : undefined;
		if (streakVerdict?.isDown || failing === undefined || !hasLasted(failing)) return streakVerdict;

		return { evidence: "instance", isDown: false, ...failing };
	}

	/** Reports the route as down, unless the visitors' requests show that it works. */
	#judgeFailingProbes({ text, sinceMs }: FailingProbes): Verdict {
		const { succeeded, lost, lastMs } = this.#recent.since(sinceMs);

		// It takes clearer numbers to change a verdict than to reach the first one, so that the verdict does not flap.
		const previous = this.#verdict?.evidence === "probes" ? this.#verdict : undefined;
		let mostSucceed = succeeded > lost;
		if (previous?.isDown) mostSucceed = succeeded >= 5 && succeeded > 3 * lost;
		else if (previous !== undefined) mostSucceed ||= lost < 3;

		// If the front page fails for several clients, the route is down even if most requests succeed, because those may
		// just be the stylesheets and images of an error page. Such files cannot explain more than twenty successes per
		// failure, though.
		const clients = this.#clients.count(
			Math.max(sinceMs - probesFailMs, lastMs - clientMemoryMs),
			(each) => each.isFrontPage,
		);
		const failsAtFrontPage = clients >= clientsMin && 20 * lost >= succeeded;
		if (!mostSucceed || failsAtFrontPage) {
			// If a warning turns into an outage, the outage starts with the latest requests, and not with the first failed
			// probe.
			const downSinceMs = previous?.isDown === false ? Math.max(sinceMs, lastMs) : sinceMs;
			return { evidence: "probes", isDown: true, text, sinceMs: downSinceMs };
		}

		const advice = "but most requests succeed; if that path is not meant to work, set ROUTE_PROBE to a different one";
		return { evidence: "probes", isDown: false, text: `${text}, ${advice}`, sinceMs };
	}

	#diagnoseStreak(streak: FailureStreak, probeWorks: boolean): Verdict | undefined {
		const { startMs, lastMs, failed, succeeded } = streak;
		const affectsSeveralClients = this.#clients.count(startMs) >= clientsMin;
		const almostAllFail = failed >= 9 * succeeded;

		const cause = describeBalancerCause(streak);
		const isDown = (cause !== undefined || !probeWorks) && (affectsSeveralClients || almostAllFail);

		// Keep the previous verdict unless a warning has become an outage. Its text then keeps the original numbers, so it
		// is logged only once. An outage never turns back into a warning here; it only ends with the streak.
		const previous = this.#verdict?.evidence === "counts" ? this.#verdict : undefined;
		if (previous !== undefined && (previous.isDown || !isDown)) return previous;
		if (!isDown && !affectsSeveralClients && lastMs - startMs < fewClientsMs) return undefined;

		const remark = cause ?? (probeWorks ? "although the probe works" : undefined);
		const text = [`most requests fail: ${streak.summary}`, remark].filter(Boolean).join(", ");
		return { evidence: "counts", isDown, text, sinceMs: startMs };
	}
}

const isForwardAuthFailure = ({ forwardAuthFailures, failed }: FailureStreak) => forwardAuthFailures > failed / 2;

/** Describes failures that originate in the balancer itself, and that probing the instances cannot reveal. */
function describeBalancerCause(streak: FailureStreak): string | undefined {
	if (isForwardAuthFailure(streak))
		return "because the forward auth service fails or does not respond (ROUTE_FORWARD_AUTH)";
	return streak.expiredHolds > streak.failed / 2 ? "because no instance accepts connections" : undefined;
}
