/** The keys that `disco deploy` shares with the status, the notifications and the web UI (docs/reference/deploy.md). */

/** The token of every machine's balancer may write here. */
export const deploymentPrefix = "disco/routes/state/deploy/";

/** The status and the notifications read this many keys, which are two for each project. */
export const deploymentKeysMax = 2_000;

/** `lock` is held during a deployment, and has its `DeploymentProgress`. `result` has the last `DeploymentResult`. */
type KeyKind = "lock" | "result";

export interface DeploymentProgress {
	/** `USER@MACHINE` */
	readonly Author: string;
	readonly Since: string;
	/** For each unfinished `SERVICE@NODE`, the short IDs of the containers that a rollback keeps. */
	readonly Pending: Readonly<Record<string, readonly string[]>>;
	/** Absent in the records of 0.5.0. */
	readonly Gates?: Gates;
	/** The counts of each route from before the deployment. They stay after a failure, whose errors would spoil the next ones. */
	readonly Usual?: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

/** Tells the balancers which of a project's containers may get requests. template/balancer/routes/deployment-gates.ts applies it. */
export interface Gates {
	/** By `SERVICE@NODE`. */
	readonly Switches: Readonly<Record<string, Switch>>;
	/** `NAME@NODE` of containers whose requests wait. This ends with the command's lock. */
	readonly Held: readonly string[];
	/** `CONTAINER@NODE` of containers whose health command has passed, while Docker still says `starting`. */
	readonly Healthy: readonly string[];
}

/** Two versions of a service on one host. A name also stands for the numbered containers `NAME-1`, `NAME-2` and so on. */
export interface Switch {
	readonly Names: readonly string[];
	/** The containers that get the requests. The others stand by for as long as one of these is usable. */
	readonly Serving: readonly string[];
}

export interface DeploymentResult {
	readonly Outcome: "deployed" | "rolled-back" | "failed";
	readonly Time: string;
	/** Names services, images and containers, but has no variables or log lines. */
	readonly Text: string;
}

/**
 * The reason of the maintenance of a container that is being replaced. Balancers then also move its sticky sessions.
 * It begins like the registrator's own reason, so that the registrator ends it when its TTL has expired.
 */
export const replacementReason = "draining until disco deploy has replaced it";

export function deploymentKey(project: string, kind: KeyKind): string {
	return `${deploymentPrefix}${project}/${kind}`;
}

/** The releases have another prefix, because every balancer reads all keys of the deployments. */
export function releasesKey(project: string): string {
	return `disco/routes/state/releases/${project}`;
}

/** Returns undefined for all other keys. */
export function projectOfKey(key: string, kind: KeyKind): string | undefined {
	const [project = ""] = key.slice(deploymentPrefix.length).split("/");
	return key === deploymentKey(project, kind) ? project : undefined;
}

/** Returns undefined if another program wrote the value. */
export function parseProgress(text: string): DeploymentProgress | undefined {
	const { Author, Since, Pending, Gates, Usual } = parseObject(text);
	if (typeof Author !== "string" || !isTime(Since) || typeof Pending !== "object" || Pending === null) return undefined;

	const lists = Object.entries(Pending).filter(([, ids]) => Array.isArray(ids));
	return {
		Author,
		Since,
		Pending: Object.fromEntries(lists),
		...(Gates !== undefined && { Gates: parseGates(Gates) }),
		...(Usual !== undefined && { Usual: parseUsual(Usual) }),
	};
}

function parseUsual(value: unknown): NonNullable<DeploymentProgress["Usual"]> {
	const numbersOf = (counts: unknown) =>
		Object.fromEntries(
			Object.entries(fieldsOf(counts)).filter((entry): entry is [string, number] => Number.isFinite(entry[1])),
		);
	return Object.fromEntries(Object.entries(fieldsOf(value)).map(([route, counts]) => [route, numbersOf(counts)]));
}

function parseGates(value: unknown): Gates {
	const { Switches, Held, Healthy } = fieldsOf(value);
	const switches = Object.entries(fieldsOf(Switches)).map(([key, each]) => {
		const { Names, Serving } = fieldsOf(each);
		return [key, { Names: textsOf(Names), Serving: textsOf(Serving) }] as const;
	});

	return { Switches: Object.fromEntries(switches), Held: textsOf(Held), Healthy: textsOf(Healthy) };
}

export function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
	return typeof value === "object" ? { ...value } : {};
}

function textsOf(value: unknown): readonly string[] {
	return Array.isArray(value) ? value.filter((each) => typeof each === "string") : [];
}

/** Returns undefined if another program wrote the value. */
export function parseResult(text: string): DeploymentResult | undefined {
	const { Outcome, Time, Text } = parseObject(text);
	const isKnown = Outcome === "deployed" || Outcome === "rolled-back" || Outcome === "failed";
	return isKnown && isTime(Time) && typeof Text === "string" ? { Outcome, Time, Text } : undefined;
}

function isTime(value: unknown): value is string {
	return typeof value === "string" && !Number.isNaN(Date.parse(value));
}

export function parseObject(text: string): Readonly<Record<string, unknown>> {
	try {
		return { ...(JSON.parse(text) as object) };
	} catch {
		return {};
	}
}
