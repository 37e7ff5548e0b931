/** Small calls that sessions, service health, and the authorization of a client agent's other calls depend on. */
const vitalMethods =
	/^(?:Session\.Renew|Catalog\.(?:Register|Deregister)|Status\.\w+|ACL\.(?:TokenRead|PolicyResolve|RoleResolve))$/;

/**
 * Returns whether a call is so important that a busy server should not reject it. Like `agent/http/quick/overload.ts`,
 * this includes the requests that Consul's clients use to watch and release their locks, because those usually arrive
 * through a client agent.
 */
export function isVitalCall(method: string, argument: unknown): boolean {
	if (vitalMethods.test(method)) return true;
	if (typeof argument !== "object" || argument === null) return false;
	if (method === "KVS.Apply") return "Op" in argument && argument.Op === "unlock";
	const isKeyRead = method === "KVS.Get" || method === "KVS.List";
	return isKeyRead && "RequireConsistent" in argument && argument.RequireConsistent === true;
}
