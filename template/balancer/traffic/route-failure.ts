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
 * Failures from fewer clients may come from a scanner or a forgotten browser tab. They still count after
 * `fewClientsMs`, because an API may have only one caller.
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
	readonly evidence: "probes" | "instance" | "counts";
}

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

	/** Whether new instances need a probe. */
	get isSuspect(): boolean {
		return this.#verdict !== undefined || this.#streak?.hasLasted === true;
	}

	get isLoginSuspect(): boolean {
		return this.#streak !== undefined && isLoginFailure(this.#streak);
	}

	addPeriod(visits: Visits, nowMs: number): void {
		this.#recent.add(visits);

		if (this.#streak === undefined) this.#streak = FailureStreak.begin(visits);
		else this.#streak.add(visits);

		const isForgotten = this.#verdict === undefined && nowMs - (this.#streak?.lastMs ?? nowMs) > forgetMs;
		if (isForgotten || this.#streak?.hasRecovered(nowMs, this.#inconclusiveResponses)) this.#streak = undefined;
	}

	/**
	 * If the probes do not reveal the problem, the broken site can still send some responses: 4xx, and those from a
	 * working front page.
	 */
	get #inconclusiveResponses(): InconclusiveResponses {
		const streak = this.#streak;
		if (streak === undefined || this.#verdict?.evidence !== "counts" || describeBalancerCause(streak) !== undefined)
			return "none";

		return this.#probeWorks ? "all" : "4xx";
	}

	decide(probes: ProbeFindings, clock: Clock): void {
		const nowMs = clock.monotonicMs();
		this.#probeWorks = probes.state === "works";
		if (this.#hasProbeEndedStreak(probes)) this.#streak = undefined;

		const previous = this.#verdict;
		const next = this.#judge(probes, nowMs);
		if (next?.text === previous?.text && next?.isDown === previous?.isDown) return;

		// An outage keeps its start time when its evidence changes, but does not inherit the start time of an earlier
		// warning.
		const continues = previous !== undefined && (previous.isDown || !next?.isDown);
		const since = continues ? previous.since : new Date(clock.nowMs() - nowMs + (next?.sinceMs ?? 0)).toISOString();
		this.#verdict = next && { ...next, since };
	}

	/**
	 * A good probe only ends a streak if something has changed since: either the probes were failing before, or the
	 * instances are new.
	 */
	#hasProbeEndedStreak(probes: ProbeFindings): boolean {
		const streak = this.#streak;
		if (streak === undefined || isLoginFailure(streak)) return false;
		if (probes.state !== "works" && probes.state !== "responds") return false;

		return this.#verdict?.evidence === "probes" || probes.sinceMs > streak.lastMs;
	}

	#judge(probes: ProbeFindings, nowMs: number): Verdict | undefined {
		const hasLasted = ({ sinceMs }: FailingProbes) => nowMs - sinceMs >= probesFailMs;
		const streak = this.#streak;

		if (probes.state === "fails") return hasLasted(probes) ? this.#judgeFailingProbes(probes) : this.#verdict;
		if (streak?.hasLasted && isLoginFailure(streak)) return this.#judgeStreak(streak, false);
		if (probes.state === "unknown") {
			const hasRecovered = this.#verdict?.evidence === "counts" && streak === undefined;
			return hasRecovered ? undefined : this.#verdict;
		}

		const byCounts = streak?.hasLasted ? this.#judgeStreak(streak, probes.state === "works") : undefined;
		const failing = "failing" in probes ? probes.failing : undefined;
		if (byCounts?.isDown || failing === undefined || !hasLasted(failing)) return byCounts;

		return { evidence: "instance", isDown: false, ...failing };
	}

	/** Reports the route as down, unless the visitors' requests show that it works. */
	#judgeFailingProbes({ text, sinceMs }: FailingProbes): Verdict {
		const { succeeded, lost, lastMs } = this.#recent.since(sinceMs);

		// Changing a verdict takes clearer numbers than reaching the first one, so that it does not flap.
		const previous = this.#verdict?.evidence === "probes" ? this.#verdict : undefined;
		let mostSucceed = succeeded > lost;
		if (previous?.isDown) mostSucceed = succeeded >= 5 && succeeded > 3 * lost;
		else if (previous !== undefined) mostSucceed ||= lost < 3;

		// Count the clients for which the front page fails. The stylesheets and images of an error page can make successes
		// outnumber failures, but not by a factor of twenty.
		const clients = this.#clients.count(
			Math.max(sinceMs - probesFailMs, lastMs - clientMemoryMs),
			(each) => each.isFrontPage,
		);
		const failsAtFrontPage = clients >= clientsMin && 20 * lost >= succeeded;
		if (!mostSucceed || failsAtFrontPage) {
			const downSinceMs = previous?.isDown === false ? Math.max(sinceMs, lastMs) : sinceMs;
			return { evidence: "probes", isDown: true, text, sinceMs: downSinceMs };
		}

		const advice = "but most requests succeed; if that path is not meant to work, set ROUTE_PROBE to a different one";
		return { evidence: "probes", isDown: false, text: `${text}, ${advice}`, sinceMs };
	}

	#judgeStreak(streak: FailureStreak, probeWorks: boolean): Verdict | undefined {
		const { startMs, lastMs, failed, succeeded } = streak;
		const hitsSeveral = this.#clients.count(startMs) >= clientsMin;
		const hitsAll = failed >= 9 * succeeded;

		const cause = describeBalancerCause(streak);
		const isDown = (cause !== undefined || !probeWorks) && (hitsSeveral || hitsAll);

		// The text keeps its original numbers, so that it is logged only once. Only a successful request can make the
		// verdict less severe.
		const previous = this.#verdict?.evidence === "counts" ? this.#verdict : undefined;
		if (previous !== undefined && (previous.isDown || !isDown)) return previous;
		if (!isDown && !hitsSeveral && lastMs - startMs < fewClientsMs) return undefined;

		const remark = cause ?? (probeWorks ? "although the probe works" : undefined);
		const text = [`most requests fail: ${streak.figures}`, remark].filter(Boolean).join(", ");
		return { evidence: "counts", isDown, text, sinceMs: startMs };
	}
}

const isLoginFailure = ({ failedLogins, failed }: FailureStreak) => failedLogins > failed / 2;

/** Describes failures that originate in the balancer itself, and that probing the instances cannot reveal. */
function describeBalancerCause(streak: FailureStreak): string | undefined {
	if (isLoginFailure(streak)) return "because the forward auth service fails or does not respond (ROUTE_FORWARD_AUTH)";
	return streak.expiredHolds > streak.failed / 2 ? "because no instance accepts connections" : undefined;
}
