import type { Clock } from "../../../lib/env/index.ts";
import { clientMemoryMs, type FailedClients } from "./failed-clients.ts";
import { type Doubtful, FailureStreak } from "./failure-streak.ts";
import type { FailingProbes, ProbeFindings } from "./probes/findings.ts";
import { RecentVisits, type Visits } from "./visits.ts";

/** Probes must keep failing for this long, so that a restart is not reported, and the visitors can be observed meanwhile. */
const probesFailMs = 10_000;
/** Fewer clients may be a scanner or a forgotten tab. They count after some time, because an API may have one caller. */
const severalClients = 3;
const fewClientsMs = 300_000;
/** A streak that is not a problem is forgotten after this time without a failure. */
const forgetMs = 120_000;

export interface RouteProblem {
	/** Otherwise it is a warning. */
	readonly isDown: boolean;
	readonly text: string;
	/** The start of the incident, in RFC 3339. */
	readonly since: string;
	readonly evidence: "probes" | "instance" | "counts";
}

interface Verdict extends Omit<RouteProblem, "since"> {
	readonly sinceMs: number;
}

/** Decides from the visitors' requests and from the probes whether a route as a whole fails (docs/operate/traffic.md). */
export class RouteFailure {
	readonly #clients: FailedClients;
	readonly #recent = new RecentVisits();
	#streak: FailureStreak | undefined;
	#probeWorks = false;
	#verdict: (Verdict & RouteProblem) | undefined;

	constructor(clients: FailedClients) {
		this.#clients = clients;
	}

	/** Undefined while the route works. It stays the same object until it changes. */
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
		if (isForgotten || this.#streak?.hasRecovered(nowMs, this.#doubtful)) this.#streak = undefined;
	}

	/** A site whose probe does not show its problem still gives some responses: 4xx, and those of a working front page. */
	get #doubtful(): Doubtful {
		const streak = this.#streak;
		if (streak === undefined || this.#verdict?.evidence !== "counts" || ownCause(streak) !== undefined) return "none";

		return this.#probeWorks ? "all" : "4xx";
	}

	decide(probes: ProbeFindings, clock: Clock): void {
		const nowMs = clock.monotonicMs();
		this.#probeWorks = probes.state === "works";
		if (this.#hasProbeEndedStreak(probes)) this.#streak = undefined;

		const previous = this.#verdict;
		const next = this.#judge(probes, nowMs);
		if (next?.text === previous?.text && next?.isDown === previous?.isDown) return;

		// An outage keeps its start when its evidence changes, but a warning does not date a later outage.
		const continues = previous !== undefined && (previous.isDown || !next?.isDown);
		const since = continues ? previous.since : new Date(clock.nowMs() - nowMs + (next?.sinceMs ?? 0)).toISOString();
		this.#verdict = next && { ...next, since };
	}

	/** A probe ends a streak only if something has changed since: the probes had failed, or the instances are new. */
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

	/** The route is down unless its visitors show otherwise. */
	#judgeFailingProbes({ text, sinceMs }: FailingProbes): Verdict {
		const { succeeded, lost, lastMs } = this.#recent.since(sinceMs);

		// A change needs clearer figures than the first verdict, so that it does not flap.
		const previous = this.#verdict?.evidence === "probes" ? this.#verdict : undefined;
		let mostSucceed = succeeded > lost;
		if (previous?.isDown) mostSucceed = succeeded >= 5 && succeeded > 3 * lost;
		else if (previous !== undefined) mostSucceed ||= lost < 3;

		// The style sheets and images of an error page can outnumber it, but not by twenty times.
		const clients = this.#clients.count(
			Math.max(sinceMs - probesFailMs, lastMs - clientMemoryMs),
			(each) => each.isFrontPage,
		);
		const failsAtFrontPage = clients >= severalClients && 20 * lost >= succeeded;
		if (!mostSucceed || failsAtFrontPage) {
			const downSinceMs = previous?.isDown === false ? Math.max(sinceMs, lastMs) : sinceMs;
			return { evidence: "probes", isDown: true, text, sinceMs: downSinceMs };
		}

		const advice = "but most requests succeed; if that path is not meant to work, name another one in ROUTE_PROBE";
		return { evidence: "probes", isDown: false, text: `${text}, ${advice}`, sinceMs };
	}

	#judgeStreak(streak: FailureStreak, probeWorks: boolean): Verdict | undefined {
		const { startMs, lastMs, failed, succeeded } = streak;
		const hitsSeveral = this.#clients.count(startMs) >= severalClients;
		const hitsAll = failed >= 9 * succeeded;

		const cause = ownCause(streak);
		const isDown = (cause !== undefined || !probeWorks) && (hitsSeveral || hitsAll);

		// The text keeps its first figures, so that it is logged once. Only a success makes it milder.
		const previous = this.#verdict?.evidence === "counts" ? this.#verdict : undefined;
		if (previous !== undefined && (previous.isDown || !isDown)) return previous;
		if (!isDown && !hitsSeveral && lastMs - startMs < fewClientsMs) return undefined;

		const remark = cause ?? (probeWorks ? "although the probe works" : undefined);
		const text = [`most requests fail: ${streak.figures}`, remark].filter(Boolean).join(", ");
		return { evidence: "counts", isDown, text, sinceMs: startMs };
	}
}

const isLoginFailure = ({ failedLogins, failed }: FailureStreak) => failedLogins > failed / 2;

/** Describes failures that the balancer itself produces. A probe of the instances says nothing about them. */
function ownCause(streak: FailureStreak): string | undefined {
	if (isLoginFailure(streak)) return "because the forward auth service fails or does not respond (ROUTE_FORWARD_AUTH)";
	return streak.expiredHolds > streak.failed / 2 ? "because no instance accepts connections" : undefined;
}
