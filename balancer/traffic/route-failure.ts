import { hash } from "node:crypto";
import type { Clock } from "../../lib/env/index.ts";
import { failingClientsMin } from "../../protocol/routes/index.ts";
import type { AbandonedRequests } from "./abandoned-requests.ts";
import { clientMemoryMs, type FailedClients } from "./failed-clients.ts";
import { FailureStreak, failedShareMin, figuresMs, gapMsMax, isFailing } from "./failure-streak.ts";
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
/** Requests that may be long polls cause a warning only if they make up this share. */
const longPollShareMin = 0.4;
/** Failures within this time after a warning has ended are a relapse. */
const relapseMs = 600_000;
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
	/** Whether most visitors give up waiting, on the front page or on several paths. */
	readonly isHang?: boolean;
	/** The start of the incident, in RFC 3339. */
	readonly since: string;
	/**
	 * What has revealed the problem:
	 * - `probes`: the probes fail on all instances.
	 * - `instance`: the probes fail on some instances that still get requests.
	 * - `counts`: many of the visitors' requests fail.
	 */
	readonly evidence: "probes" | "instance" | "counts";
}

/** A problem whose start is given in monotonic time. */
interface Diagnosis extends Omit<RouteProblem, "since"> {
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
	/** The periods of the last minute that had requests. */
	#lastMinute: readonly Visits[] = [];
	/** When the current streak last had no majority of failures. */
	#mostFailSinceMs = 0;
	/** When successful requests last ended a warning. */
	#warningEndedMs = -Infinity;
	/** When a visitor last got an error, and when one was last left without a response. */
	#errorAtMs = -Infinity;
	#unansweredAtMs = -Infinity;
	#diagnosis: (Diagnosis & RouteProblem) | undefined;
	#failingClients: readonly string[] | undefined;

	constructor(logged: LoggedFailures) {
		this.#logged = logged;
	}

	/** The current problem, or undefined while the route works. The same object is returned until the problem changes. */
	get problem(): RouteProblem | undefined {
		return this.#diagnosis;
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
		return this.#diagnosis !== undefined || this.#streak?.hasLasted === true;
	}

	/** Whether most of the current failures come from the forward auth service. */
	get isForwardAuthSuspect(): boolean {
		return this.#streak !== undefined && isForwardAuthFailure(this.#streak);
	}

	addPeriod(visits: Visits, nowMs: number): void {
		this.#recent.add(visits);
		if (visits.failed > visits.gaveUp) this.#errorAtMs = nowMs;
		if (visits.unanswered > 0) this.#unansweredAtMs = nowMs;

		this.#lastMinute = this.#lastMinute.filter(({ startMs }) => startMs >= nowMs - figuresMs);
		if (!this.#streak?.doMostFail) this.#mostFailSinceMs = nowMs;
		if (this.#streak !== undefined) this.#streak.add(visits, nowMs);
		else if (isFailing(visits))
			this.#streak = new FailureStreak(this.#lastMinute, visits, nowMs - this.#warningEndedMs < relapseMs);
		if (visits.failed + visits.succeeded > 0) this.#lastMinute = [...this.#lastMinute, visits];

		// A streak that is no problem yet outlives successes, because on a quiet route they come between all failures.
		const streak = this.#streak;
		const hasRecovered = streak?.hasRecovered(nowMs) ?? visits.succeeded > 0;
		const isOver = this.#diagnosis?.evidence === "counts" ? hasRecovered : nowMs - (streak?.lastMs ?? 0) > gapMsMax;
		if (isOver && this.#diagnosis?.evidence === "counts" && !this.#diagnosis.isDown) this.#warningEndedMs = nowMs;
		if (isOver) this.#streak = undefined;
		if (hasRecovered) this.#failingClients = undefined;
	}

	/** Returns the streak if it has enough failures for a problem, or already is one. */
	#seriousStreak(nowMs: number): FailureStreak | undefined {
		const streak = this.#streak;
		if (!streak?.hasLasted || streak.hasRecovered(nowMs)) return undefined;

		const shareMin = streak.isMostly("possibleLongPolls") ? longPollShareMin : failedShareMin;
		const isEnough = streak.failedShare >= shareMin && streak.isBeyondChance;
		return this.#diagnosis?.evidence === "counts" || isEnough ? streak : undefined;
	}

	#updateFailingClients(nowMs: number): void {
		const clients = this.#seriousStreak(nowMs)?.clients;
		if (clients === undefined) return;

		const hashes = clients.map((client) => hash("sha256", client, "hex").slice(0, 8)).sort();
		if (hashes.join() !== (this.#failingClients ?? []).join()) this.#failingClients = hashes;
	}

	/** Updates `problem` from the latest probe results and the visitors' requests. */
	decide(probes: ProbeFindings, clock: Clock): void {
		const nowMs = clock.monotonicMs();
		if (this.#hasProbeEndedStreak(probes)) {
			this.#streak = undefined;
			this.#failingClients = undefined;
		}
		this.#updateFailingClients(nowMs);

		const previous = this.#diagnosis;
		const next = this.#diagnose(probes, nowMs);
		if (next?.text === previous?.text && next?.isDown === previous?.isDown) return;

		// An outage keeps its start time when its evidence changes, but does not inherit the start time of an earlier
		// warning.
		const continues = previous !== undefined && (previous.isDown || !next?.isDown);
		const toWallTime = (monotonicMs: number) => new Date(clock.nowMs() - nowMs + monotonicMs).toISOString();
		const since = continues ? previous.since : toWallTime(next?.sinceMs ?? 0);
		this.#diagnosis = next && { ...next, since };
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

		return this.#diagnosis?.evidence === "probes" || probes.sinceMs > streak.lastMs;
	}

	/**
	 * Returns the route's current problem, if any. While the evidence is not conclusive, the previous diagnosis stays.
	 */
	#diagnose(probes: ProbeFindings, nowMs: number): Diagnosis | undefined {
		const hasLasted = ({ sinceMs }: FailingProbes) => nowMs - sinceMs >= probesFailMs;
		const streak = this.#seriousStreak(nowMs);

		if (probes.state === "fails") return hasLasted(probes) ? this.#judgeFailingProbes(probes, nowMs) : this.#diagnosis;

		// Probes bypass forward auth, so their success says nothing about it.
		if (streak && isForwardAuthFailure(streak)) return this.#diagnoseStreak(streak, "off", nowMs);

		if (probes.state === "unknown") {
			const hasRecovered = this.#diagnosis?.evidence === "counts" && streak === undefined;
			return hasRecovered ? undefined : this.#diagnosis;
		}

		const streakDiagnosis = streak && this.#diagnoseStreak(streak, probes.state, nowMs);
		const failing = "failing" in probes ? probes.failing : undefined;
		if (streakDiagnosis?.isDown || failing === undefined || !hasLasted(failing)) return streakDiagnosis;

		return { evidence: "instance", isDown: false, ...failing };
	}

	/** Reports the route as down if its visitors fail as the probes do, and otherwise warns. */
	#judgeFailingProbes(probes: FailingEverywhere, nowMs: number): Diagnosis {
		const { text, sinceMs } = probes;

		if (this.#doVisitorsFail(probes)) {
			// If a warning turns into an outage, the outage starts with the latest requests, and not with the first failed
			// probe.
			const wasWarning = this.#diagnosis?.isDown === false;
			const downSinceMs = wasWarning ? Math.max(sinceMs, this.#recent.since(sinceMs).lastMs) : sinceMs;
			return { evidence: "probes", isDown: true, text, sinceMs: downSinceMs };
		}

		const streak = this.#seriousStreak(nowMs);
		const measured = streak && this.#diagnoseStreak(streak, "responds", nowMs);
		const advice = "but few or no visitors fail; if that path is not meant to work, set ROUTE_PROBE to a different one";
		return measured ?? { evidence: "probes", isDown: false, text: `${text}, ${advice}`, sinceMs };
	}

	/** Returns whether the visitors' requests show the outage that the probes suggest. */
	#doVisitorsFail({ sinceMs, isHanging }: FailingEverywhere): boolean {
		const wasDown = this.#diagnosis?.isDown === true;
		const wasWarning = this.#diagnosis?.evidence === "probes" && !wasDown;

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

		// It takes clearer numbers to change a diagnosis than to reach the first one, so that the diagnosis does not flap.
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

	#diagnoseStreak(streak: FailureStreak, probe: "works" | "responds" | "off", nowMs: number): Diagnosis | undefined {
		const { startMs, lastMs, doMostFail } = streak;
		const previous = this.#diagnosis?.evidence === "counts" ? this.#diagnosis : undefined;
		const hasSeveralClients = streak.clients.length >= failingClientsMin;

		// A probe that works is a success too. And anyone can give up on purpose, so that alone is no outage.
		const cause = describeBalancerCause(streak);
		const mayWork = cause === undefined && (probe === "works" || streak.isMostly("gaveUp"));
		const doesNothingWork = !mayWork && streak.doesNoneSucceed;
		const isOutage = doesNothingWork && (hasSeveralClients || streak.isMostly("expiredHolds"));
		const isDown = isOutage || (previous?.isDown === true && doMostFail);

		// A whole office may share an address. Unlike a forgotten tab, it waits for the front page or for several pages.
		const { clients, abandoned } = this.#logged;
		const hasFrontPage = clients.count(startMs, (each) => each.gaveUp && each.isFrontPage) > 0;
		const isHang = streak.isMostly("gaveUp") && (hasFrontPage || (doMostFail && abandoned.hasSeveralPaths(startMs)));

		const doMostKeepFailing = doMostFail && (previous !== undefined || lastMs - this.#mostFailSinceMs >= fewClientsMs);
		if (!hasSeveralClients && !doesNothingWork && !isHang && !doMostKeepFailing) return undefined;

		const text = [streak.describe(nowMs), cause].filter(Boolean).join(", ");
		return { evidence: "counts", isDown, isHang: isHang && doMostFail, text, sinceMs: startMs };
	}
}

const isForwardAuthFailure = (streak: FailureStreak) => streak.isMostly("forwardAuthFailures");

/** Describes failures that originate in the balancer itself, and that probing the instances cannot reveal. */
function describeBalancerCause(streak: FailureStreak): string | undefined {
	if (isForwardAuthFailure(streak))
		return "because the forward auth service fails or does not respond (ROUTE_FORWARD_AUTH)";
	return streak.isMostly("expiredHolds") ? "because no instance accepts connections" : undefined;
}
