import { andThen, type MaybePromise } from "../../../../lib/async/in-slices.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { isReadOnlyTxn } from "../../../datacenter/index.ts";
import {
	type AnyMethod,
	type Endpoints,
	type EventEndpoints,
	findMethodKind,
	type GuardedEndpoints,
	type GuardedEvents,
	guard,
	type KvEndpoints,
	type ReadOptions,
	type WriteOptions,
	wrapMethods,
} from "../../../endpoints/index.ts";
import type { TxnOperation } from "../../../state/index.ts";
import type { Authorizer, PermissionsSource } from "../../policy/index.ts";
import { type AnyRule, applyRule, type Permissions, requestToken } from "./any-rule.ts";
import { guardRead } from "./guard-read.ts";
import { Requester, type RuleDependencies } from "./requester.ts";
import { rules } from "./rules.ts";

export interface GuardDependencies extends Omit<RuleDependencies, "getPermissions" | "requesterPermissions"> {
	/** This agent's datacenter. */
	readonly datacenter: string;
	/** Usually `ServerPermissions`. */
	readonly permissions: Permissions;
}

/**
 * Wraps the endpoints that a server implements so that every request is authorized. Operations that the token may not
 * perform fail with `PERMISSION_DENIED`, and results that it may not read are filtered out. Unknown and expired tokens
 * fail with `ACL_NOT_FOUND`.
 */
export function guardEndpoints<Target extends Endpoints>(
	endpoints: Target,
	deps: GuardDependencies,
): Target & GuardedEndpoints {
	const { permissions, datacenter } = deps;
	const getPermissions = (secret: string) => permissions.getPermissions(secret);
	const ruleDeps: RuleDependencies = { ...deps, getPermissions, requesterPermissions: getPermissions };

	return {
		...guardAllFamilies(endpoints, { permissions, datacenter, deps: ruleDeps }),
		[guard]: {
			// A dry run (`disco acl explain`) uses read-only endpoints, and replaces the token's permissions with
			// `authorizer`, which can record the permissions that a request needs.
			dryRun: (authorizer: Authorizer) => {
				const requesterPermissions = (secret: string) =>
					andThen(getPermissions(secret), (found) => ({ ...found, permissions: authorizer }));
				const context = {
					permissions: { getPermissions: requesterPermissions },
					datacenter,
					deps: { ...ruleDeps, requesterPermissions },
				};
				return guardAllFamilies(withoutWrites(endpoints), context);
			},
		},
	};
}

/**
 * Guards the user event endpoints of a client agent. A client agent stores events itself, so no server checks these
 * requests. If `permissions` is undefined, ACLs are disabled.
 */
export function guardEvents(
	events: EventEndpoints,
	{ datacenter, permissions }: { readonly datacenter: string; readonly permissions: PermissionsSource | undefined },
): GuardedEvents {
	if (permissions === undefined) return { ...events, [guard]: {} };

	// The event rules use only the requester's permissions, so they need no dependencies.
	const deps = undefined as unknown as RuleDependencies;
	return { ...guardLocalEvents(events, { permissions, datacenter, deps }), [guard]: {} };
}

/** A group of related endpoints, such as `kv` or `catalog`. */
type Family = keyof Endpoints;

interface GuardContext {
	readonly permissions: Permissions;
	readonly datacenter: string;
	readonly deps: RuleDependencies;
}

/** Returns the endpoints with each method wrapped in its authorization rule. */
function guardAllFamilies<Target extends Endpoints>(endpoints: Target, context: GuardContext): Target {
	const guarded = (Object.keys(rules) as Family[]).flatMap((family) => {
		const methods = endpoints[family];
		return methods === undefined ? [] : [[family, guardFamily(family, methods, context)]];
	});

	// Events need special handling, so their entry in `guarded` is overridden.
	const { event } = endpoints;
	return {
		...endpoints,
		...Object.fromEntries(guarded),
		...(event === undefined ? {} : { event: guardLocalEvents(event, context) }),
	};
}

/**
 * Guards the event endpoints. An event that is fired at another datacenter is not checked here but in that datacenter,
 * because the token may be valid only there.
 */
function guardLocalEvents(events: EventEndpoints, context: GuardContext): EventEndpoints {
	const guarded = guardFamily("event", events, context);
	return {
		...guarded,
		fire: (event, options) => {
			const isLocal = options.datacenter === "" || options.datacenter === context.datacenter;
			return (isLocal ? guarded : events).fire(event, options);
		},
	};
}

function guardFamily<Methods extends object>(family: Family, methods: Methods, context: GuardContext): Methods {
	// The result contains only the methods that have a rule, even if the object has others.
	const methodsByName = methods as Readonly<Record<string, AnyMethod | undefined>>;
	const guarded = Object.entries(rules[family] as unknown as Readonly<Record<string, AnyRule>>).flatMap(
		([name, rule]) => {
			const method = methodsByName[name];
			return method === undefined ? [] : [[name, guardMethod({ family, name, method, rule }, context)]];
		},
	);
	return Object.fromEntries(guarded) as Methods;
}

interface GuardedMethod {
	readonly family: Family;
	readonly name: string;
	readonly method: AnyMethod;
	readonly rule: AnyRule;
}

/** Wraps one method so that it enforces its rule. */
function guardMethod({ family, name, method, rule }: GuardedMethod, { permissions, deps }: GuardContext): AnyMethod {
	const { exemptBecause, wrapWithLookup } = rule;
	if (exemptBecause !== undefined) return method;
	if (wrapWithLookup !== undefined) return (...args) => wrapWithLookup(deps, method, ...args);

	const resolveRequester = (token: string): MaybePromise<Requester> =>
		andThen(permissions.getPermissions(token), (found) => new Requester(found, token !== "", deps));

	if (!isRead(family, name)) {
		return async (...args) => {
			const requester = await resolveRequester(requestToken(args));
			// Record the token's name as the author of a write. User events, which have no method kind, are excluded: they
			// have no author, and a client agent cannot look up token names.
			const hasAuthor = findMethodKind(family, name) !== undefined;
			return applyRule(method, rule, requester, hasAuthor ? withAuthor(args, requester) : args);
		};
	}

	// These options make a read return without blocking. `event.list` uses a different name for the index.
	const withoutWait = family === "event" ? { index: 0n } : { minIndex: 0 };
	return guardRead({ method, rule, permissions, deps, withoutWait });
}

/**
 * Returns a read-only version of the endpoints for dry runs. Writes fail, and reads return immediately from this
 * server's state.
 */
function withoutWrites<Target extends Endpoints>(endpoints: Target): Target {
	const rejectWrite = async () => {
		throw new DiscoError("DRY_RUN", "this is a dry run: nothing was written");
	};

	const readOnly = wrapMethods(endpoints, (method, kind) => {
		const isReadCall = (args: readonly unknown[]) =>
			kind === "read" || (kind === "transaction" && isReadOnlyTxn(args[0] as readonly TxnOperation[]));
		return (...args) =>
			isReadCall(args)
				? method(...args.slice(0, -1), { ...(args.at(-1) as ReadOptions), consistency: "stale", minIndex: 0 })
				: rejectWrite();
	});

	// `wrapMethods` wraps only the methods that can be forwarded to another server. `event.fire` and `operator.keyring`
	// are not among them, so they are disabled separately below.
	const { event, operator, tools } = readOnly;
	const change = endpoints.kv.change?.bind(endpoints.kv);
	const dryRunOptions = { isDryRun: true, consistency: "stale" } as const;
	const planChange: KvEndpoints["change"] = (args, options) =>
		change?.(args, { ...options, ...dryRunOptions }) ?? rejectWrite();

	return {
		...readOnly,
		// Plan `kv.change` instead of rejecting it, because planning is what reveals the keys, and so the permissions, that
		// it needs.
		...(change === undefined ? {} : { kv: { ...readOnly.kv, change: planChange } }),
		...(tools === undefined ? {} : { tools: withoutBalancerEffects(tools) }),
		...(event === undefined ? {} : { event: { ...event, fire: rejectWrite } }),
		...(operator === undefined ? {} : { operator: { ...operator, keyring: rejectWrite } }),
	};
}

/**
 * Removes the side effects that reads of the tools have on balancers. A dry run must not wait for queries as a balancer
 * does, and must not make the balancers start logging all requests.
 */
function withoutBalancerEffects(endpoints: NonNullable<Endpoints["tools"]>): typeof endpoints {
	return {
		...endpoints,
		requests: (query, options) => endpoints.requests({ ...query, Follow: false, Limit: 0 }, options),
		balancerTurn: (node, { Balancer }, options) =>
			endpoints.balancerTurn(node, { Balancer }, { ...options, maxWaitMs: 0 }),
	};
}

/** Returns a write's arguments with the name of the requester's token added to the options as the author. */
function withAuthor(args: readonly unknown[], requester: Requester): unknown[] {
	const options = args.at(-1) as WriteOptions;
	if (!requester.hasToken) return [...args];
	return [...args.slice(0, -1), { ...options, author: { name: requester.name, isVerified: true } }];
}

/** Returns whether the method is a read, which can safely be retried after its token's permissions change. */
function isRead(family: Family, name: string): boolean {
	return family === "event" ? name === "list" : findMethodKind(family, name) === "read";
}
