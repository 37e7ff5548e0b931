import { DiscoError, errorMessage } from "../../../../../lib/errors.ts";
import { compareUtf8, encodeJson } from "../../../../../lib/json/index.ts";
import type { AclEndpoints, AclReference } from "../../../../endpoints/index.ts";
import type { AclAuthMethodRecord, AclBindingRuleRecord, AclGrants } from "../../../../state/index.ts";
import type { AclContext } from "../context.ts";
import { aclInvalid, aclNotFound } from "../errors.ts";
import type { TokenWriter } from "../tokens.ts";
import type { Validator } from "./auth-methods.ts";
import { type BindType, interpolateBindName, isValidBindName } from "./bind-name.ts";
import { type Claims, extractMappedClaims } from "./claims.ts";
import { parseJwt, requireValidClaims } from "./jwt.ts";

/** Everything that the matching binding rules grant. */
interface Bindings extends Omit<AclGrants, "policies"> {
	readonly policies: readonly AclReference[];
	readonly roles: readonly AclReference[];
}

/** Returns the endpoints that exchange a credential for a token, and that delete such a token again. */
export function loginEndpoints(
	context: AclContext,
	getValidator: (method: AclAuthMethodRecord) => Validator,
	writer: TokenWriter,
): Pick<AclEndpoints, "login" | "logout"> {
	const { tables, change } = context;

	return {
		async login({ authMethod: name, bearerToken, meta }, options) {
			const method = tables().authMethods.get(name).value;
			if (method === undefined) throw aclNotFound(`: auth method ${JSON.stringify(name)} not found`);

			const validator = getValidator(method);
			const claims = await verifyClaims(bearerToken, validator, context);
			const grants = resolveBindings(context, method, withBindNameValues(claims, validator));
			const grantsNothing = Object.values(grants).every((each) => each.length === 0);
			if (grantsNothing) {
				throw new DiscoError("PERMISSION_DENIED", "Permission denied");
			}

			const input = {
				...grants,
				accessorId: "",
				secretId: "",
				name: "",
				description: describeLoginToken(meta),
				local: method.tokenLocality !== "global",
				...(method.maxTokenTtlMs === 0 ? {} : { expiresAfterMs: method.maxTokenTtlMs }),
			};
			return writer.create(input, method.name, options);
		},

		async logout(options) {
			const token = tables().tokens.withSecret(options.token).value;
			if (token === undefined) throw aclNotFound();
			if (token.authMethod === "") {
				throw new DiscoError("PERMISSION_DENIED", "Permission denied: token wasn't created via login");
			}
			await change(options, { kind: "token-delete", accessorId: token.accessorId });
		},
	};
}

/** Verifies a JSON Web Token and returns the claims listed in the auth method's mappings. */
async function verifyClaims(
	token: string,
	{ config, keys }: Validator,
	{ clock, settings }: AclContext,
): Promise<Claims> {
	const parsed = parseJwt(token);
	const isAllowedAlgorithm = config.algorithms.length === 0 || config.algorithms.includes(parsed.algorithm);
	const isVerified = await keys.verifySignature(parsed).catch((error: unknown) => {
		throw aclInvalid(`error verifying token: fetching keys ${errorMessage(error)}`);
	});
	if (!isAllowedAlgorithm || !isVerified) throw aclInvalid("no known key successfully validated the token signature");

	requireValidClaims(parsed.claims, {
		...config,
		issuer: keys.issuer || config.boundIssuer,
		nowMs: clock.nowMs(),
		allowsAnyAudience: settings.allowsAnyAudience === true && config.source.kind === "discovery",
	});
	return extractMappedClaims(parsed.claims, config);
}

/**
 * Adds `names` to the claims: the values that are substituted into bind names. It has an entry for every mapped claim,
 * which is an empty string if this login's token does not have that claim.
 */
function withBindNameValues(claims: Claims, { config }: Validator): Claims & { readonly names: Claims["values"] } {
	const empty = [...config.claimMappings.values()].map((name): [string, string] => [name, ""]);
	return { ...claims, names: new Map([...empty, ...claims.values]) };
}

/** Applies the auth method's binding rules to the claims, and returns what the matching rules grant. */
function resolveBindings(
	{ tables, settings, datacenter }: AclContext,
	method: AclAuthMethodRecord,
	claims: Claims & { readonly names: Claims["values"] },
): Bindings {
	const rules = tables().bindingRules.forAuthMethod(method.name).value;
	const matching = rules.filter(({ selector }) => selector === "" || settings.selectorFilter(selector)(claims));
	const bound = matching.map((rule) => ({ type: rule.bindType, name: computeBindName(rule, claims.names), rule }));

	const boundNames = (type: BindType) => bound.filter((each) => each.type === type).map(({ name }) => name);
	// Roles and policies that do not exist grant nothing.
	const linkExisting = (table: "roles" | "policies", names: readonly string[]) =>
		names.flatMap((name) => {
			const found = tables()[table].named(name).value;
			return found === undefined ? [] : [{ id: found.id }];
		});

	return {
		roles: linkExisting("roles", boundNames("role")),
		policies: linkExisting("policies", boundNames("policy")),
		serviceIdentities: boundNames("service").map((service) => ({ service, datacenters: [] })),
		nodeIdentities: boundNames("node").map((node) => ({ node, datacenter })),
		templatedPolicies: bound
			.filter(({ type }) => type === "templated-policy")
			.map(({ name: template, rule }) => {
				return { template, name: interpolateBindName(rule.bindVariable, claims.names), datacenters: [] };
			}),
	};
}

function computeBindName({ bindType, bindName }: AclBindingRuleRecord, values: Claims["values"]): string {
	const name = interpolateBindName(bindName, values);
	if (isValidBindName(bindType as BindType, name)) return name;
	const type = JSON.stringify(bindType);
	throw aclInvalid(`computed ${type} bind name for bind target is invalid: ${JSON.stringify(name)}`);
}

function describeLoginToken(meta: Readonly<Record<string, string>>): string {
	const entries = Object.entries(meta).sort(([a], [b]) => compareUtf8(a, b));
	const text = "token created via login";
	return entries.length === 0 ? text : `${text}: ${encodeJson(new Map(entries))}`;
}
