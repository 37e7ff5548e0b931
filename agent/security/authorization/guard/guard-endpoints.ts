import { andThen, type MaybeLater } from "../../../../lib/async/in-slices.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { isReadOnlyTxn } from "../../../datacenter/index.ts";
import {
	type AnyMethod,
	type Endpoints,
	type EventEndpoints,
	type GuardedEndpoints,
	type GuardedEvents,
	guard,
	type KvEndpoints,
	kindOf,
	type ReadOptions,
	type WriteOptions,
	wrapMethods,
} from "../../../endpoints/index.ts";
import type { TxnOperation } from "../../../state/index.ts";
import type { Authorizer, PermissionsSource } from "../../policy/index.ts";
import { type AnyRule, apply, type Permissions, tokenOf } from "./any-rule.ts";
import { guardRead } from "./guard-read.ts";
import { Requester, type RuleDependencies } from "./requester.ts";
import { rules } from "./rules.ts";

export interface GuardDependencies extends Omit<RuleDependencies, "permissionsOf" | "requesterPermissions"> {
	/** This agent's datacenter. */
	readonly datacenter: string;
	/** Usually `ServerPermissions`. */
	readonly permissions: Permissions;
}

/**
 * Wraps a server's own endpoints so that every request is authorized. Operations that the token may not perform fail
 * with `PERMISSION_DENIED`, and results that it may not read are filtered out. Unknown and expired tokens fail with
 * `ACL_NOT_FOUND`.
 */
export function guardEndpoints<Own extends Endpoints>(own: Own, deps: GuardDependencies): Own & GuardedEndpoints {
	const { permissions, datacenter } = deps;
	const permissionsOf = (secret: string) => permissions.permissionsOf(secret);
	const ruleParts: RuleDependencies = { ...deps, permissionsOf, requesterPermissions: permissionsOf };

	return {
		...guardWith(own, { permissions, datacenter, deps: ruleParts }),
		[guard]: {
			dryRun: (given: Authorizer) => {
				const requesterPermissions = (secret: string) =>
					andThen(permissionsOf(secret), (found) => ({ ...found, permissions: given }));
				const context = {
					permissions: { permissionsOf: requesterPermissions },
					datacenter,
					deps: { ...ruleParts, requesterPermissions },
				};
				return guardWith(withoutWrites(own), context);
			},
		},
	};
}

/**
 * Guards the user events of a client agent, which stores them itself. If `permissions` is undefined, ACLs are disabled.
 */
export function guardEvents(
	events: EventEndpoints,
	{ datacenter, permissions }: { readonly datacenter: string; readonly permissions: PermissionsSource | undefined },
): GuardedEvents {
	if (permissions === undefined) return { ...events, [guard]: {} };

	// The event rules use only the requester's permissions, so they need no dependencies.
	const deps = undefined as unknown as RuleDependencies;
	return { ...guardOwnEvents(events, { permissions, datacenter, deps }), [guard]: {} };
}

type Family = keyof Endpoints;

interface Guard {
	readonly permissions: Permissions;
	readonly datacenter: string;
	readonly deps: RuleDependencies;
}

function guardWith<Own extends Endpoints>(own: Own, context: Guard): Own {
	const guarded = (Object.keys(rules) as Family[]).flatMap((family) => {
		const methods = own[family];
		return methods === undefined ? [] : [[family, guardFamily(family, methods, context)]];
	});

	const { event } = own;
	return {
		...own,
		...Object.fromEntries(guarded),
		...(event === undefined ? {} : { event: guardOwnEvents(event, context) }),
	};
}

/** Events for another datacenter are authorized there, because this datacenter may not know their tokens. */
function guardOwnEvents(events: EventEndpoints, context: Guard): EventEndpoints {
	const guarded = guardFamily("event", events, context);
	return {
		...guarded,
		fire: (event, options) => {
			const isOwn = options.datacenter === "" || options.datacenter === context.datacenter;
			return (isOwn ? guarded : events).fire(event, options);
		},
	};
}

function guardFamily<Methods extends object>(family: Family, methods: Methods, context: Guard): Methods {
	// The result contains only the methods that have a rule, even if the object has others.
	const named = methods as Readonly<Record<string, AnyMethod | undefined>>;
	const guarded = Object.entries(rules[family] as unknown as Readonly<Record<string, AnyRule>>).flatMap(
		([name, rule]) => {
			const method = named[name];
			return method === undefined ? [] : [[name, guardMethod({ family, name, method, rule }, context)]];
		},
	);
	return Object.fromEntries(guarded) as Methods;
}

interface Guarded {
	readonly family: Family;
	readonly name: string;
	readonly method: AnyMethod;
	readonly rule: AnyRule;
}

function guardMethod({ family, name, method, rule }: Guarded, { permissions, deps }: Guard): AnyMethod {
	const { open, finds } = rule;
	if (open !== undefined) return method;
	if (finds !== undefined) return (...asked) => finds(deps, method, ...asked);

	const requesterOf = (token: string): MaybeLater<Requester> =>
		andThen(permissions.permissionsOf(token), (found) => new Requester(found, token !== "", deps));
	if (name === "serviceNow") return immediately(method, rule, requesterOf);

	if (!isRead(family, name)) {
		return async (...asked) => {
			const by = await requesterOf(tokenOf(asked));
			// User events have no author, and on client agents their guard cannot look up token names.
			const hasAuthor = kindOf(family, name) !== undefined;
			return apply(method, rule, by, hasAuthor ? signed(asked, by) : asked);
		};
	}

	// `event.list` uses a different option name for the index.
	const withoutWait = family === "event" ? { index: 0n } : { minIndex: 0 };
	return guardRead({ method, rule, permissions, deps, withoutWait });
}

/**
 * Returns a read-only version of the endpoints for dry runs. Writes fail, and reads return immediately from this
 * server's state.
 */
function withoutWrites<Own extends Endpoints>(own: Own): Own {
	const refuse = async () => {
		throw new DiscoError("DRY_RUN", "this is a dry run: nothing was written");
	};

	const reading = wrapMethods(own, (method, kind) => {
		const reads = (asked: readonly unknown[]) =>
			kind === "read" || (kind === "transaction" && isReadOnlyTxn(asked[0] as readonly TxnOperation[]));
		return (...asked) =>
			reads(asked)
				? method(...asked.slice(0, -1), { ...(asked.at(-1) as ReadOptions), consistency: "stale", minIndex: 0 })
				: refuse();
	});

	// `event.fire` and `operator.keyring` are not routed, so `wrapMethods` has not wrapped them.
	const { event, operator, consumers } = reading;
	const change = own.kv.change?.bind(own.kv);
	const dry = { isDry: true, consistency: "stale" } as const;
	const planned: KvEndpoints["change"] = (asked, options) => change?.(asked, { ...options, ...dry }) ?? refuse();

	return {
		...reading,
		// The keys that a change touches are known only once it has been planned.
		...(change === undefined ? {} : { kv: { ...reading.kv, change: planned } }),
		...(consumers === undefined ? {} : { consumers: withoutBalancerEffects(consumers) }),
		...(event === undefined ? {} : { event: { ...event, fire: refuse } }),
		...(operator === undefined ? {} : { operator: { ...operator, keyring: refuse } }),
	};
}

/** A dry run must neither act as a balancer nor make the balancers log all requests. */
function withoutBalancerEffects(own: NonNullable<Endpoints["consumers"]>): typeof own {
	return {
		...own,
		requests: (question, options) => own.requests({ ...question, Follow: false, Limit: 0 }, options),
		balancerTurn: (node, { Balancer }, options) => own.balancerTurn(node, { Balancer }, { ...options, maxWaitMs: 0 }),
	};
}

/** Returns a write's arguments with the name of the requester's token added to the options as the author. */
function signed(asked: readonly unknown[], by: Requester): unknown[] {
	const options = asked.at(-1) as WriteOptions;
	if (!by.hasToken) return [...asked];
	return [...asked.slice(0, -1), { ...options, author: { name: by.name, isVerified: true } }];
}

/** Returns whether the method is a read, which can safely be retried after its token's permissions change. */
function isRead(family: Family, name: string): boolean {
	return family === "event" ? name === "list" : kindOf(family, name) === "read";
}

/**
 * Guards a method that returns undefined if it has no immediate result. The caller then falls back to another method,
 * which reports errors.
 */
function immediately(
	method: AnyMethod,
	rule: AnyRule,
	requesterOf: (token: string) => MaybeLater<Requester>,
): AnyMethod {
	return (...asked) => {
		try {
			const by = requesterOf(tokenOf(asked));
			return by instanceof Promise ? undefined : apply(method, rule, by, asked);
		} catch (error) {
			if (error instanceof DiscoError) return undefined;
			throw error;
		}
	};
}
