// Decides which requests may break an invariant.
import type { Excuse } from "../../support/excuses.ts";
import type { Hit, Request } from "./model.ts";

/** The default hold time is 15 retries, of which the first ones can come without a pause. */
const holdMs = 13_000;
/** A held request tries again at least this often, also if its connection attempts time out. */
const retryMs = 5_000;
/** The other machines stop using a lost one within this time (docs/reference/networking.md). */
const detectionMs = 4_500;

/** Everything that has happened during one event. */
export interface History {
	readonly hits: readonly Hit[];
	readonly requests: readonly Request[];
}

type Rule = (request: Request, hit: Hit, history: History) => boolean;

const overlaps = ({ startedMs, endedMs }: Request, { fromMs, untilMs }: Hit) =>
	startedMs <= untilMs && fromMs <= endedMs;

/** The request was open at a replica of the hit. A 503 would mean that no replica has received it. */
const wasInFlight: Rule = (request, hit) => {
	// HAProxy passes on the end of a reused connection as a reset.
	const isBroken = request.status === 502 || request.status === "ECONNRESET";
	const hangs = hit.kind === "disconnect" && request.status === "gave up";
	return overlaps(request, hit) && hit.sites.includes(request.site) && (isBroken || hangs);
};

const wasSentBeforeDetection: Rule = (request, hit, history) =>
	hit.name === undefined &&
	request.entrance !== hit.machine &&
	wasInFlight(request, { ...hit, untilMs: hit.untilMs + detectionMs }, history);

/** The request has crossed the link to the site's last replica before its entrance knew that it had stopped. */
const crossedToLastReplica: Rule = (request, hit) =>
	overlaps(request, { ...hit, untilMs: hit.untilMs + detectionMs }) &&
	hit.sites.includes(request.site) &&
	request.entrance !== hit.machine &&
	request.survivors.length === 0 &&
	request.status === "ECONNRESET";

const lostItsEntrance: Rule = (request, hit) =>
	overlaps(request, hit) && request.entrance === hit.machine && typeof request.status === "string";

/** The site has replicas only on the machine of the hit, and has not been reachable since. */
const neededTheMachine: Rule = (request, hit, history) =>
	request.status === 503 &&
	(request.entrance !== hit.machine || hit.kind === "power cut") &&
	hit.sites.includes(request.site) &&
	request.survivors.every(({ machine }) => machine === hit.machine) &&
	isBeforeRecovery(request, hit, history);

/** The site's only replica was started again while disco-edge could not see Docker. */
const neededUnseenReplica: Rule = (request, _hit, history) =>
	request.status === 503 &&
	history.hits
		.filter(({ kind, sites }) => kind === "kill" && sites.includes(request.site))
		.some(
			(kill) => request.survivors.every(({ name }) => name === kill.name) && isBeforeRecovery(request, kill, history),
		);

const cameBeforeItsRoute: Rule = (request, hit, history) =>
	hit.sites.includes(request.site) &&
	(request.status === 404 || request.status === 503) &&
	!wasServed(request, history, 0, request.startedMs);

const beganToWait: Rule = ({ status, survivors, startedMs }, { fromMs, untilMs }) =>
	status === 503 && survivors.length === 0 && fromMs <= startedMs && startedMs <= untilMs;

/** The excuses of each kind of hit. A pause has none, because a paused replica responds when it continues. */
const rules: readonly (readonly [Hit["kind"], Rule, Excuse])[] = [
	["new site", cameBeforeItsRoute, "no instance"],
	["stop", crossedToLastReplica, "handed back"],
	["stop", wasInFlight, "stop signal"],
	["kill", crossedToLastReplica, "handed back"],
	["kill", wasInFlight, "in flight"],
	["kill", wasSentBeforeDetection, "lost machine"],
	["disconnect", wasInFlight, "in flight"],
	["outage", lostItsEntrance, "entrance down"],
	["outage", neededTheMachine, "no instance"],
	["power cut", lostItsEntrance, "entrance down"],
	["power cut", wasInFlight, "in flight"],
	["power cut", wasSentBeforeDetection, "lost machine"],
	["power cut", neededTheMachine, "no instance"],
	["Docker restart", lostItsEntrance, "Docker restarts"],
	["Docker restart", wasInFlight, "Docker restarts"],
	["Docker restart", neededTheMachine, "Docker restarts"],
	["Docker restart", neededUnseenReplica, "Docker restarts"],
	["reload", beganToWait, "held during a reload"],
];

export function findExcuse(request: Request, history: History): Excuse | undefined {
	for (const [kind, applies, excuse] of rules)
		if (history.hits.some((hit) => hit.kind === kind && applies(request, hit, history))) return excuse;

	return hasOutlastedHold(request, history) ? "no instance" : undefined;
}

/** Returns whether a request has waited for the whole hold time, while later ones were not served either. */
function hasOutlastedHold(request: Request, history: History): boolean {
	const { status, startedMs, endedMs, survivors } = request;
	const hasWaited = status === 503 && endedMs - startedMs >= holdMs;
	return hasWaited && survivors.length === 0 && !wasServed(request, history, startedMs + retryMs, endedMs - retryMs);
}

function isBeforeRecovery(request: Request, hit: Hit, history: History): boolean {
	return hit.fromMs <= request.endedMs && !wasServed(request, history, hit.untilMs, request.startedMs);
}

/** Returns whether another request for the same site at the same entrance has begun and succeeded within a period. */
function wasServed({ site, entrance }: Request, { requests }: History, fromMs: number, untilMs: number): boolean {
	return requests
		.filter((other) => other.site === site && other.entrance === entrance && other.status === 200)
		.some(({ startedMs, endedMs }) => fromMs < startedMs && endedMs < untilMs);
}
