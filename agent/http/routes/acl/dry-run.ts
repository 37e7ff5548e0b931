import { assert, DiscoError, errorCode } from "../../../../lib/errors.ts";
import { dryRun, openToAll } from "../../../endpoints/index.ts";
import type { LocalAgent } from "../../../local/index.ts";
import type { Need, TokenPermissions } from "../../../security/policy/index.ts";
import { authorize } from "../../handler/authorize.ts";
import { badRequest, failureReply } from "../../handler/failures.ts";
import { decodePercent, parseQueryString } from "../../handler/query-string.ts";
import type { ApiRequest, Context, Method, Operation, Route } from "../../handler/route.ts";
import { type PermissionChecks, PermissionRecorder } from "./recorder.ts";

/** Maximum number of missing permissions to find. Each one requires another run of the request. */
const denialsMax = 20;

/** The HTTP request that a user wants to have explained. */
export interface ExplainedRequest {
	readonly method: string;
	/** Path and query. */
	readonly url: string;
	readonly body: string;
}

export interface DryRunResult {
	/** The permissions that the request needs but the token does not have. */
	readonly missing: readonly Need[];
	/**
	 * All other permission checks. A denial among these does not fail the request, but only removes entries from its
	 * response.
	 */
	readonly checks: readonly PermissionChecks[];
	/** The error if the request fails for a reason other than permissions; undefined if it succeeds. */
	readonly otherError: string | undefined;
}

/**
 * How much a dry run may reveal to the caller. A dry run reads data that the token may not read, so its result could
 * show which names exist.
 *
 * - `all`: everything, for callers with `acl:read`.
 * - `own`: for other tokens, which explain their own requests. They see how many entries are hidden, but not their
 *   names.
 * - `anonymous`: only what the real request would reveal.
 */
export type Visibility = "all" | "own" | "anonymous";

/**
 * Runs a request with the caller's permissions to find out which permissions it needs. It calls the route's real
 * handler, so that the result matches a real request, but it gives the handler read-only endpoints, so that nothing is
 * written.
 */
export async function dryRunRequest(
	explained: ExplainedRequest,
	routes: readonly Route[],
	{
		request,
		context,
		caller,
		visibility,
	}: {
		readonly request: ApiRequest;
		readonly context: Context;
		readonly caller: TokenPermissions;
		readonly visibility: Visibility;
	},
): Promise<DryRunResult> {
	const recorder = new PermissionRecorder(caller.permissions, { recordsAll: visibility !== "anonymous" });
	const endpoints = dryRun(context.endpoints, recorder);
	const { operation, path, item, search } = findOperation(explained, routes);
	// Only a server can provide read-only endpoints, so a client agent explains only requests that use no endpoints.
	assert(
		endpoints !== undefined || !usesEndpoints(operation),
		"requests that use endpoints must be explained by a server",
	);

	const isTransaction = path === "/v1/txn";
	if (isTransaction && visibility === "anonymous")
		throw badRequest(
			"explaining a transaction requires a token; if you have no token, ask about a single permission instead, such as key:write NAME",
		);

	const query = parseQueryString(search);
	if (query === undefined) throw badRequest(`the query string of ${explained.url} is invalid`);

	const dryRequest: ApiRequest = {
		item,
		query,
		url: explained.url,
		headers: {},
		body: new TextEncoder().encode(explained.body),
		bodyStream: emptyStream(),
		clientAddress: () => request.clientAddress(),
		connectionAddress: () => request.connectionAddress(),
		token: request.token,
		explicitToken: request.explicitToken,
		reauthorize: async () => undefined,
		caller: { accessorId: caller.accessorId, permissions: recorder },
		authorizer: recorder,
		readLimits: request.readLimits,
		signal: (options) => request.signal(options),
	};

	const dryContext: Context = {
		...context,
		endpoints: endpoints === undefined ? context.endpoints : openToAll(endpoints),
		local: readOnlyView(context.local),
		pool: undefined,
		toolLog: undefined,
		reload: rejectWrite,
	};

	const runAttempt = () => runOperation(operation, dryRequest, dryContext);
	if (visibility === "anonymous") return runOnce(recorder, runAttempt);
	const result = await runUntilAllowed(recorder, runAttempt, isTransaction);
	if (visibility === "all" || result.missing.length === 0) return result;

	// The caller lacks `acl:read`, so remove the names that it must not learn. A real request would reveal only its first
	// denial. Later denials, and all denials in a transaction, can involve hidden data, so they are reported only if the
	// name occurs in the request itself or is the agent's node name.
	const knownText = [context.config.nodeName, path, decodePercent(search) ?? "", explained.body].join("\n");
	const isKnown = (name: string) => knownText.includes(name) || knownText.includes(JSON.stringify(name));
	return {
		missing: result.missing.filter(({ name }, at) => (at === 0 && !isTransaction) || isKnown(name)),
		checks: result.checks.map((each) => ({
			...each,
			allowed: new Set([...each.allowed].filter(isKnown)),
			denied: new Set(),
		})),
		otherError: undefined,
	};
}

/** Runs the request once. Like a real request, it stops at the first denial. */
async function runOnce(recorder: PermissionRecorder, runAttempt: () => Promise<void>): Promise<DryRunResult> {
	try {
		await runAttempt();
		return { missing: [], checks: [], otherError: undefined };
	} catch (error) {
		const need = errorCode(error) === "PERMISSION_DENIED" ? recorder.grantLast() : undefined;
		if (need === undefined) return { missing: [], checks: [], otherError: describeOtherError(error) };
		return { missing: [need], checks: [], otherError: undefined };
	}
}

/**
 * Reruns the request, granting one more permission each time, until it is no longer denied. `reportsDenials` is set for
 * transactions, which list their denied operations in the response instead of throwing an error.
 */
async function runUntilAllowed(
	recorder: PermissionRecorder,
	runAttempt: () => Promise<void>,
	reportsDenials: boolean,
): Promise<DryRunResult> {
	const missing: Need[] = [];
	for (;;) {
		recorder.restart();
		const error = await runAttempt().then(
			() => undefined,
			(thrown: unknown) => thrown,
		);

		const isDenied = errorCode(error) === "PERMISSION_DENIED";
		const need = isDenied && missing.length < denialsMax ? recorder.grantLast() : undefined;
		if (need === undefined) {
			// In a transaction, each denied check fails an operation, so move those checks to the missing permissions.
			const checks = recorder.checks();
			const deniedOperations = reportsDenials
				? checks.flatMap(({ permission, denied }) => [...denied].map((name) => ({ permission, name })))
				: [];
			const otherChecks =
				deniedOperations.length === 0 ? checks : checks.map((each) => ({ ...each, denied: new Set<string>() }));
			return { missing: [...missing, ...deniedOperations], checks: otherChecks, otherError: describeOtherError(error) };
		}

		missing.push(need);
	}
}

async function runOperation(operation: Operation, request: ApiRequest, context: Context): Promise<void> {
	const { permission } = operation;
	if (typeof permission !== "string") {
		const name = permission.of(request, context);
		if (name !== undefined) authorize(request, permission, name);
	}

	// Only these two kinds of operation check permissions in their handlers. The other handlers must not run, because
	// some of them would modify this agent.
	if (permission === "guarded" || permission === "filtered") {
		const { body } = await operation.handle(request, context);
		// Nothing reads the stream, so end it to release its resources.
		if (body.kind === "stream") await body.pieces[Symbol.asyncIterator]().return?.();
	}
}

/**
 * Returns the status and text that the real request would fail with, or undefined if it would succeed. `DRY_RUN` counts
 * as success, because it means that the request got as far as its write.
 */
function describeOtherError(error: unknown): string | undefined {
	if (error === undefined || errorCode(error) === "DRY_RUN") return undefined;
	if (errorCode(error) === "ACL_EXPLAIN_TOO_LARGE") throw error;
	const { reply } = failureReply(error);
	return `${reply.status} ${reply.body.kind === "text" ? reply.body.text : ""}`.trimEnd();
}

/** Returns whether a request needs the datacenter's state. Fails with 400 if the request matches no route. */
export function needsServer(explained: ExplainedRequest, routes: readonly Route[]): boolean {
	return usesEndpoints(findOperation(explained, routes).operation);
}

function usesEndpoints({ calls = [] }: Operation): boolean {
	return calls.length > 0;
}

/** Finds the operation that handles a request. Fails with 400 if there is no such operation. */
function findOperation(
	{ method, url }: ExplainedRequest,
	routes: readonly Route[],
): { readonly operation: Operation; readonly path: string; readonly item: string; readonly search: string } {
	const [rawPath = "", ...queryParts] = url.split("?");
	const path = decodePercent(rawPath) ?? "";
	const matches = (route: Route) => route.path === path || (route.path.endsWith("/") && path.startsWith(route.path));
	const [route] = routes.filter(matches).sort((a, b) => b.path.length - a.path.length);
	if (route === undefined) throw badRequest(`no endpoint matches the path ${JSON.stringify(rawPath)}`);

	const operation = Object.hasOwn(route.methods, method) ? route.methods[method as Method] : undefined;
	if (operation === undefined) {
		throw badRequest(
			`${route.path} does not support the method ${JSON.stringify(method)}; use ${Object.keys(route.methods).join(" or ")}`,
		);
	}

	return { operation, path, item: path.slice(route.path.length), search: queryParts.join("?") };
}

async function rejectWrite(): Promise<never> {
	throw new DiscoError("DRY_RUN", "this is a dry run: nothing was changed");
}

/** Returns a read-only view of the agent's services and checks. */
function readOnlyView(local: LocalAgent): LocalAgent {
	return {
		nodeName: local.nodeName,
		services: () => local.services(),
		checks: () => local.checks(),
		members: () => local.members(),
		onChange: (listener) => local.onChange(listener),
		registerService: rejectWrite,
		deregisterService: rejectWrite,
		registerCheck: rejectWrite,
		deregisterCheck: rejectWrite,
		updateTtlCheck: rejectWrite,
		serviceMaintenance: rejectWrite,
		setStandby: rejectWrite,
		setWeight: rejectWrite,
		nodeMaintenance: rejectWrite,
	};
}

async function* emptyStream(): AsyncGenerator<Uint8Array> {}
