import type { AclEndpoints, ReadOptions } from "../../../../endpoints/index.ts";
import { anonymousToken } from "../../../policy/index.ts";
import type { AclContext, PrimaryDatacenter } from "../context.ts";
import { aclInvalid } from "../errors.ts";
import { createGlobalTokenLookup } from "./global-tokens.ts";

/**
 * Adapts the ACL endpoints for a server in a secondary datacenter. It writes local tokens and login settings itself,
 * and forwards all other changes to the primary datacenter, from which they are replicated back.
 */
export function forwardGlobalWrites(
	local: AclEndpoints,
	primary: PrimaryDatacenter,
	context: AclContext,
): AclEndpoints {
	const { tables } = context;
	const remote = () => primary.endpoints();
	const inPrimary = <Options extends object>(options: Options) => ({ ...options, datacenter: primary.name });
	const isLocal = (accessorId: string) => tables().tokens.get(accessorId).value?.local === true;

	return {
		...local,
		...(primary.replicatesTokens ? {} : unreplicatedTokenReads(local, primary, context)),
		bootstrap: (secretId, options) => remote().bootstrap(secretId, inPrimary(options)),
		setPolicy: (policy, options) => remote().setPolicy(policy, inPrimary(options)),
		deletePolicy: (id, options) => remote().deletePolicy(id, inPrimary(options)),
		setRole: (role, options) => remote().setRole(role, inPrimary(options)),
		deleteRole: (id, options) => remote().deleteRole(id, inPrimary(options)),
		setToken: (token, isNew, options) =>
			token.local ? local.setToken(token, isNew, options) : remote().setToken(token, isNew, inPrimary(options)),
		cloneToken: (accessorId, description, options) =>
			isLocal(accessorId)
				? local.cloneToken(accessorId, description, options)
				: remote().cloneToken(accessorId, description, inPrimary(options)),
		deleteToken: (accessorId, options) =>
			isLocal(accessorId)
				? local.deleteToken(accessorId, options)
				: remote().deleteToken(accessorId, inPrimary(options)),

		async setAuthMethod(method, options) {
			if (method.tokenLocality === "global") {
				throw aclInvalid("Invalid Auth Method: TokenLocality 'global' can only be used in the primary datacenter");
			}
			return local.setAuthMethod(method, options);
		},

		async logout(options) {
			const token = tables().tokens.withSecret(options.token).value;
			// If tokens are not replicated, a token that is unknown here may be a global one.
			const isGlobal = token === undefined ? !primary.replicatesTokens : !token.local;
			return isGlobal ? remote().logout(inPrimary(options)) : local.logout(options);
		},
	};
}

/**
 * Returns the methods that read a single token when tokens are not replicated. They look up global tokens in the
 * primary datacenter.
 */
function unreplicatedTokenReads(
	local: AclEndpoints,
	primary: PrimaryDatacenter,
	context: AclContext,
): Pick<AclEndpoints, "token" | "ownToken" | "expandedToken"> {
	const { defaultPolicy, downPolicy } = context.settings;
	const lookUpGlobalToken = createGlobalTokenLookup(primary, context);
	// Indexes are not comparable between datacenters, so reset `minIndex` instead of blocking on it.
	const inPrimary = (options: ReadOptions) => ({ ...options, datacenter: primary.name, minIndex: 0 });

	return {
		async token(accessorId, options) {
			const result = await local.token(accessorId, options);
			if (result.value !== undefined) return result;
			return { ...result, value: (await primary.endpoints().token(accessorId, inPrimary(options))).value };
		},

		async ownToken(options) {
			const result = await local.ownToken(options);
			return result.value === undefined
				? { ...result, value: (await lookUpGlobalToken(options.token))?.token }
				: result;
		},

		async expandedToken(accessorId, options) {
			const result = await local.expandedToken(accessorId, options);
			if (result.value !== undefined) return result;

			const value =
				accessorId === undefined
					? await lookUpGlobalToken(options.token || anonymousToken.secretId)
					: (await primary.endpoints().expandedToken(accessorId, inPrimary(options))).value;
			return { ...result, value: value && { ...value, defaultPolicy, downPolicy } };
		},
	};
}
