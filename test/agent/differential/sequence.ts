import { eventually } from "../../support/programs.ts";
import { Comparer, type Difference } from "./compare.ts";
import { Dice, type Step } from "./dice.ts";
import { isExpected } from "./expected.ts";
import { nextStep } from "./requests.ts";
import type { Side, WireReply } from "./sides.ts";

/** The reference, and then disco. */
export type Sides = readonly [Side, Side];

/** Requests that read the state after each write. */
const state = [
	"/v1/health/state/any",
	"/v1/catalog/nodes",
	"/v1/catalog/services",
	"/v1/session/list",
	"/v1/query",
	"/v1/kv/?recurse",
	"/v1/agent/services",
	"/v1/agent/checks",
	...["alpha", "Beta", "ga.mma", "de%20lta", "n1"].map((node) => `/v1/catalog/node-services/${node}`),
];

/** Paths whose responses have lists in no defined order, because the IDs are random or the lists come from a Go map. */
const unordered = /catalog\/services|session\/|\/query|agent\/health|agent\/checks/;

/** Creates a comparer that ignores what each agent says about itself. */
export function createComparer(sides: Sides): Comparer {
	return new Comparer([new RegExp(sides[0].host, "g"), new RegExp(sides[1].host, "g")]);
}

/**
 * Sends random requests and returns the first difference, or undefined if there is none. With `tokens`, each request
 * uses one of them, and denial messages are compared too.
 */
export async function compareSequence(
	sides: Sides,
	seed: number,
	drawn: readonly string[],
	requests: number,
	tokens: readonly string[] = [],
) {
	const comparer = createComparer(sides);
	const dice = new Dice(seed);

	for (let number = 0; number < requests; number++) {
		const drawnStep = nextStep(dice, drawn);
		const token = tokens.length === 0 ? undefined : dice.one(tokens);
		const step: Step = token === undefined ? drawnStep : { ...drawnStep, headers: { "X-Consul-Token": token } };
		const replies = await sendBoth(sides, step, comparer);
		const [theirs, own] = replies;
		// Consul 1.14.4 crashes on some invalid registrations and closes the connection.
		if (theirs === undefined) {
			if (own.status >= 400) continue;
			return undefined;
		}
		if (step.gives !== undefined && theirs.status === 200 && own.status === 200) {
			comparer.learn(step.gives, JSON.parse(theirs.body).ID, JSON.parse(own.body).ID);
		}
		// A request that is both invalid and unauthorized may fail for either reason.
		if (token !== undefined && isRefusal(theirs) && isRefusal(own) && theirs.status !== own.status) continue;
		const compared = comparer.compare(theirs, own, unordered.test(step.path));
		const differences = theirs.status === 403 ? compared : telling(compared, step);
		if (differences.length > 0) return { number, step, differences };
		if (["GET", "HEAD", "OPTIONS"].includes(step.method)) continue;
		const later = await compareState(sides, comparer, step.settles === true);
		if (later !== undefined) return { number, step, ...later };
	}

	return undefined;
}

function isRefusal({ status }: WireReply): boolean {
	return status >= 400 && status !== 404;
}

/**
 * Compares the responses that together cover the whole state, and returns the first difference. `waits` means that the
 * reference needs a moment to catch up.
 */
export async function compareState(sides: Sides, comparer: Comparer, waits: boolean) {
	for (const path of state) {
		const differences = await compareUntilEqual(sides, path, comparer, waits);
		if (differences.length > 0) return { path, differences };
	}
	return undefined;
}

/** Sends one request to both sides, and returns the responses and their differences. */
export async function compareResponses(sides: Sides, step: Step, comparer: Comparer) {
	const [theirs, own] = await sendBoth(sides, step, comparer);
	if (theirs === undefined) throw new Error(`the reference does not answer ${step.method} ${step.path}`);
	if (step.gives !== undefined) comparer.learn(step.gives, JSON.parse(theirs.body).ID, JSON.parse(own.body).ID);
	return { theirs, own, differences: telling(comparer.compare(theirs, own, unordered.test(step.path)), step) };
}

async function sendBoth(
	sides: Sides,
	step: Step,
	comparer: Comparer,
): Promise<readonly [WireReply | undefined, WireReply]> {
	const filled = (side: 0 | 1) => ({
		...step,
		path: comparer.fill(step.path, side),
		...(step.body === undefined ? {} : { body: comparer.fill(step.body, side) }),
	});
	return Promise.all([sides[0].send(filled(0)).catch(() => undefined), sides[1].send(filled(1))]);
}

/**
 * Retries a read until the responses match, because the reference needs a moment to write an agent's registrations to
 * its catalog.
 */
async function compareUntilEqual(sides: Sides, path: string, comparer: Comparer, waits: boolean) {
	const step: Step = { method: "GET", path };
	let differences: readonly Difference[] = [];
	const ask = async () => {
		({ differences } = await compareResponses(sides, step, comparer));
		return differences.length === 0;
	};
	if (!waits) await ask();
	else await eventually(path, ask).catch(() => undefined);
	return differences;
}

function telling(differences: readonly Difference[], step: Step): readonly Difference[] {
	return differences.filter((difference) => difference.kind !== "text" && !isExpected(difference, step));
}

/** Removes the data of earlier sequences. */
export async function clearSide(side: Side): Promise<void> {
	const get = async (path: string) => JSON.parse((await side.send({ method: "GET", path })).body);
	const put = (path: string, body?: unknown) =>
		side.send({ method: "PUT", path, ...(body === undefined ? {} : { body: JSON.stringify(body) }) });
	for (const { ID } of await get("/v1/query")) await side.send({ method: "DELETE", path: `/v1/query/${ID}` });
	await side.send({ method: "DELETE", path: "/v1/kv/?recurse" });
	for (const { ID } of await get("/v1/session/list")) await put(`/v1/session/destroy/${ID}`);
	await put("/v1/agent/maintenance?enable=false");

	for (const id of Object.keys(await get("/v1/agent/services"))) {
		await put(`/v1/agent/service/deregister/${encodeURIComponent(id)}`);
	}

	for (const id of Object.keys(await get("/v1/agent/checks"))) {
		await put(`/v1/agent/check/deregister/${encodeURIComponent(id)}`);
	}

	for (const { Node } of await get("/v1/catalog/nodes")) {
		if (Node !== "n1") await put("/v1/catalog/deregister", { Node });
	}

	await eventually(`${side.name} without checks`, async () => (await get("/v1/health/state/any")).length === 1);
}
