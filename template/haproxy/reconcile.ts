import { endpointText, type RunningServer, type Server, takesRequests } from "./server.ts";

/**
 * One change to a server of a backend, which becomes one command to HAProxy:
 *
 * - `add` creates the server.
 * - `cookie` makes HAProxy recompute the backend's dynamic cookies, so that the server gets one.
 * - `check` enables the server's health check.
 * - `down` takes the server out of rotation until its health check passes.
 * - `agent` enables or disables its agent check.
 * - `address`, `weight` and `state` set that property.
 */
export type Step =
	| { readonly kind: "add"; readonly server: Server }
	| { readonly kind: "cookie"; readonly name: string }
	| { readonly kind: "check"; readonly name: string }
	| { readonly kind: "down"; readonly name: string }
	| { readonly kind: "agent"; readonly name: string; readonly enabled: boolean }
	| { readonly kind: "address"; readonly name: string; readonly address: string; readonly port: number }
	| { readonly kind: "weight"; readonly name: string; readonly weight: number }
	| { readonly kind: "state"; readonly name: string; readonly state: Server["state"] };

/** The desired servers of a backend, and which changes are possible. */
export interface Goal {
	readonly servers: readonly Server[];
	/** Whether servers can be added at run time. */
	readonly canAdd: boolean;
	/** Whether the server lines enable health checks. */
	readonly checked: boolean;
	/**
	 * Whether the server lines enable agent checks (`agent-check`), in which HAProxy polls a program next to the server.
	 * That agent sets the server's weight, so we do not change it.
	 */
	readonly agentChecked: boolean;
	/** Whether the backend uses dynamic cookies, which HAProxy does not automatically compute for an added server. */
	readonly hasCookies?: boolean;
	/** Whether the backend holds requests while no server accepts connections, which it does by retrying them. */
	readonly holdsRequests?: boolean;
	/** Whether the balancing algorithm accepts only two weights for a server: 0 and its initial weight. */
	readonly staticWeights?: boolean;
	/**
	 * The servers with an agent check that have been ready in this HAProxy process. If such a server is no longer ready,
	 * its agent has changed the state, and we do not override that.
	 */
	readonly seenReady?: ReadonlySet<string>;
}

/** The steps to take, and the differences that cannot be resolved at run time. */
export interface Plan {
	readonly steps: readonly Step[];
	/** Servers that are missing from HAProxy and cannot be added. */
	readonly missing: readonly string[];
	/** Servers whose weight cannot be set to the desired value, in the form `api1 weight 5`. */
	readonly weights: readonly string[];
	/** Servers that are no longer needed and can be removed once their last request has finished. */
	readonly removable: readonly string[];
}

/**
 * Plans the steps from `running` to `goal`. Steps that put servers into rotation come before steps that take others
 * out. So if both states have a server in rotation, there is also one after every step. The only exception is a backend
 * that holds requests (see `withoutOverlap`).
 *
 * A server that is no longer needed is put into maintenance, where its current requests can finish.
 */
export function plan(running: readonly RunningServer[], goal: Goal): Plan {
	const activating: Step[] = [];
	const deactivating: Step[] = [];
	const missing: string[] = [];
	const unsettableWeights: string[] = [];

	const runningByName = new Map(running.map((server) => [server.name, server]));
	for (const desired of goal.servers) {
		const current = runningByName.get(desired.name);
		if (current !== undefined) {
			planChanges(current, desired, goal, takesRequests(desired) ? activating : deactivating, unsettableWeights);
		} else if (!goal.canAdd) {
			// A missing server that would only be a free slot does not matter.
			if (desired.state !== "maint") missing.push(desired.name);
		} else activating.push({ kind: "add", server: desired }, ...stepsAfterAdding(desired, goal));
	}

	const desiredNames = new Set(goal.servers.map(({ name }) => name));
	const removable = running.filter(({ name }) => !desiredNames.has(name));
	for (const current of removable) planStop(current, "maint", deactivating);

	const steps = goal.holdsRequests
		? withoutOverlap(activating, deactivating, running, goal)
		: [...activating, ...deactivating];
	return { steps, missing, weights: unsettableWeights, removable: removable.map(({ name }) => name) };
}

/**
 * Orders the steps for a backend that holds requests. If one server without a health check is replaced by another, the
 * old server is stopped just before the new one starts, so that the two are never active together.
 *
 * This is needed because HAProxy does not pause between retries while two servers are up, so a held request would use
 * up its retries and fail immediately if neither is listening. During the short gap without a server, a request just
 * waits for its next retry.
 */
function withoutOverlap(
	activating: readonly Step[],
	deactivating: readonly Step[],
	running: readonly RunningServer[],
	goal: Goal,
): readonly Step[] {
	const before = running.filter((server) => takesRequests(server) && server.checks === "none");
	const after = goal.servers.filter((server) => takesRequests(server) && !hasCheck(server, goal));
	if (before.length !== 1 || after.length !== 1) return [...activating, ...deactivating];

	const stops = deactivating.filter((step) => stepServerName(step) === before[0]?.name);
	// Only the last step puts the new server into rotation; the earlier ones prepare it.
	const starts = activating.filter((step) => stepServerName(step) === after[0]?.name).slice(-1);
	const swap = [...stops, ...starts];

	const isOther = (step: Step) => !swap.includes(step);
	return [...activating.filter(isOther), ...swap, ...deactivating.filter(isOther)];
}

function hasCheck({ options }: Server, goal: Goal): boolean {
	return options?.split(" ").includes("check") ?? goal.checked;
}

/**
 * Returns the steps that activate a new server, because HAProxy adds servers in maintenance and with their checks
 * disabled.
 */
function stepsAfterAdding(server: Server, goal: Goal): readonly Step[] {
	const { name, state } = server;
	const { agentChecked, hasCookies } = goal;

	const steps: Step[] = [];
	if (hasCookies) steps.push({ kind: "cookie", name });
	if (hasCheck(server, goal)) steps.push({ kind: "check", name });
	if (agentChecked && state === "ready") steps.push({ kind: "agent", name, enabled: true });
	if (server.startsDown && state === "ready") steps.push(...stepsToStartDown(name));
	if (state !== "maint") steps.push({ kind: "state", name, state });
	return steps;
}

/** HAProxy considers a server up when it leaves maintenance, so the server drains until it is marked as down. */
function stepsToStartDown(name: string): readonly Step[] {
	return [
		{ kind: "state", name, state: "drain" },
		{ kind: "down", name },
	];
}

/**
 * Appends the steps that bring a running server to its desired state. Weights that cannot be set are appended to
 * `unsettableWeights`.
 */
function planChanges(
	current: RunningServer,
	desired: Server,
	goal: Goal,
	steps: Step[],
	unsettableWeights: string[],
): void {
	const { name, address, port, weight, state } = desired;
	if (state === "maint") {
		// Leave the address unchanged, because HAProxy may still retry current requests on this server.
		planStop(current, state, steps);
		return;
	}

	if (current.checks === "off") steps.push({ kind: "check", name });
	if (current.address !== address || current.port !== port) steps.push({ kind: "address", name, address, port });
	// An earlier pass may have failed right after adding the server, in which case it has no cookie yet.
	if (goal.hasCookies && current.state === "maint") steps.push({ kind: "cookie", name });
	if (state === "drain") {
		planStop(current, state, steps);
		return;
	}

	// Only servers that should be ready get here. A draining server keeps its weight, because raising it before the drain
	// would send it requests, and afterwards it has no effect.
	if (goal.agentChecked) {
		// If the server was draining when the file was written, its initial weight is 0. Agents report a percentage of the
		// initial weight, so the weight would stay 0 until a reload.
		if (weight > 0 && current.initialWeight === 0) unsettableWeights.push(`${name} weight ${weight}`);
	} else if (current.weight !== weight) {
		const isWeightRejected = goal.staticWeights === true && weight !== 0 && weight !== current.initialWeight;
		if (isWeightRejected) unsettableWeights.push(`${name} weight ${weight}`);
		else steps.push({ kind: "weight", name, weight });
	}

	const isAgentControlled = current.agent === "on" && goal.seenReady?.has(name) === true;
	if (desired.startsDown && current.state === "maint") steps.push(...stepsToStartDown(name));
	if (current.state !== state && !isAgentControlled) steps.push({ kind: "state", name, state });
	if (current.agent === "off") steps.push({ kind: "agent", name, enabled: true });
}

/**
 * Appends the steps that take a server out of rotation. The agent check is disabled first, because the agent could make
 * the server ready again.
 */
function planStop({ name, agent, state: currentState }: RunningServer, state: "drain" | "maint", steps: Step[]): void {
	if (agent === "on") steps.push({ kind: "agent", name, enabled: false });
	if (currentState !== state) steps.push({ kind: "state", name, state });
}

/**
 * Returns the step as a command for HAProxy. `options` returns the text that follows the weight on the server's line.
 */
export function formatStepCommand(backend: string, step: Step, options: (name: string) => string): string {
	switch (step.kind) {
		case "add": {
			const { name, address, port, weight } = step.server;
			const endpoint = endpointText({ address, port });
			return `add server ${backend}/${name} ${endpoint} weight ${weight} ${step.server.options ?? options(name)}`.trimEnd();
		}
		case "cookie":
			return `enable dynamic-cookie backend ${backend}`;
		case "check":
			return `enable health ${backend}/${step.name}`;
		case "down":
			return `set server ${backend}/${step.name} health down`;
		case "agent":
			return `${step.enabled ? "enable" : "disable"} agent ${backend}/${step.name}`;
		case "address":
			return `set server ${backend}/${step.name} addr ${step.address} port ${step.port}`;
		case "weight":
			return `set server ${backend}/${step.name} weight ${step.weight}`;
		case "state":
			return `set server ${backend}/${step.name} state ${step.state}`;
	}
}

/** Returns the name of the server that a step changes. */
export function stepServerName(step: Step): string {
	return step.kind === "add" ? step.server.name : step.name;
}
