import type { AclEndpoints, ReadOptions } from "../../../../endpoints/index.ts";
import { anonymousToken } from "../../../policy/index.ts";
import { aclInvalid } from "../errors.ts";
import type { AclFamily, PrimaryDatacenter } from "../family.ts";
import { globalTokens } from "./global-tokens.ts";

/**
 * Adapts the ACL endpoints for a server in a secondary datacenter. It writes local tokens and login settings itself,
 * and forwards all other changes to the primary datacenter, from which they are replicated back.
 */
export function withPrimary(own: AclEndpoints, primary: PrimaryDatacenter, family: AclFamily): AclEndpoints {
	const { tables } = family;
	const there = () => primary.endpoints();
	const at = <Options extends object>(options: Options) => ({ ...options, datacenter: primary.name });
	const isLocal = (accessorId: string) => tables().tokens.get(accessorId).value?.local === true;

	return {
		...own,
		...(primary.copiesTokens ? {} : uncopiedTokens(own, primary, family)),
		bootstrap: (secretId, options) => there().bootstrap(secretId, at(options)),
		setPolicy: (policy, options) => there().setPolicy(policy, at(options)),
		deletePolicy: (id, options) => there().deletePolicy(id, at(options)),
		setRole: (role, options) => there().setRole(role, at(options)),
		deleteRole: (id, options) => there().deleteRole(id, at(options)),
		setToken: (token, isNew, options) =>
			token.local ? own.setToken(token, isNew, options) : there().setToken(token, isNew, at(options)),
		cloneToken: (accessorId, description, options) =>
			isLocal(accessorId)
				? own.cloneToken(accessorId, description, options)
				: there().cloneToken(accessorId, description, at(options)),
		deleteToken: (accessorId, options) =>
			isLocal(accessorId) ? own.deleteToken(accessorId, options) : there().deleteToken(accessorId, at(options)),

		async setAuthMethod(method, options) {
			if (method.tokenLocality === "global") {
				throw aclInvalid("Invalid Auth Method: TokenLocality 'global' can only be used in the primary datacenter");
			}
			return own.setAuthMethod(method, options);
		},

		async logout(options) {
			const token = tables().tokens.withSecret(options.token).value;
			const isGlobal = token === undefined ? !primary.copiesTokens : !token.local;
			return isGlobal ? there().logout(at(options)) : own.logout(options);
		},
	};
}

/**
 * Returns the methods that read a single token when tokens are not replicated. They look up global tokens in the
 * primary datacenter.
 */
function uncopiedTokens(
	own: AclEndpoints,
	primary: PrimaryDatacenter,
	family: AclFamily,
): Pick<AclEndpoints, "token" | "ownToken" | "expandedToken"> {
	const { defaultPolicy, downPolicy } = family.settings;
	const globalToken = globalTokens(primary, family);
	// Index values are not comparable between datacenters.
	const at = (options: ReadOptions) => ({ ...options, datacenter: primary.name, minIndex: 0 });

	return {
		async token(accessorId, options) {
			const result = await own.token(accessorId, options);
			if (result.value !== undefined) return result;
			return { ...result, value: (await primary.endpoints().token(accessorId, at(options))).value };
		},

		async ownToken(options) {
			const result = await own.ownToken(options);
			return result.value === undefined ? { ...result, value: (await globalToken(options.token))?.token } : result;
		},

		async expandedToken(accessorId, options) {
			const result = await own.expandedToken(accessorId, options);
			if (result.value !== undefined) return result;

			const value =
				accessorId === undefined
					? await globalToken(options.token || anonymousToken.secretId)
					: (await primary.endpoints().expandedToken(accessorId, at(options))).value;
			return { ...result, value: value && { ...value, defaultPolicy, downPolicy } };
		},
	};
}
