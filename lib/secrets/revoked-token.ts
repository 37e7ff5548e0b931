import { type Api, hasStatus, VaultError } from "./api.ts";
import { isGoneError } from "./lease.ts";

/**
 * A token counts as revoked if Vault denies it both of these paths. The default policy allows the first one, and every
 * valid token may read the second one.
 */
const probedPaths = ["auth/token/lookup-self", "sys/internal/ui/mounts"];

/**
 * Wraps an API so that its errors state when a token no longer exists. Vault does that itself, but OpenBao returns only
 * "permission denied", just as when a policy does not cover a path.
 */
export function withRevokedTokenDetection(api: Api): Api {
	/** The checks in progress, by token. */
	const checks = new Map<string, Promise<boolean>>();

	async function isRevoked(token: string, timeoutMs: number | undefined): Promise<boolean> {
		for (const path of probedPaths) {
			const wasDenied = await api(path, { token, timeoutMs }).then(() => false, isDenied);
			if (!wasDenied) return false;
		}
		return true;
	}

	return (path, call) =>
		api(path, call).catch(async (error: unknown) => {
			const { token, timeoutMs, data } = call;
			if (token === "" || !isDenied(error) || isGoneError(error)) throw error;

			const check = checks.get(token) ?? isRevoked(token, timeoutMs).finally(() => checks.delete(token));
			checks.set(token, check);
			if (!(await check)) throw error;
			// Throw the error that Vault itself would return for a revoked token.
			throw new VaultError(403, "permission denied; invalid token", `${data === undefined ? "GET" : "PUT"} ${path}`);
		});
}

function isDenied(error: unknown): boolean {
	return hasStatus(error, 403) && error.reason.includes("permission denied");
}
