/** When to remove the services of a container that has ended (`-deregister`). */
export type DeregistrationPolicy = "always" | "on-success";

/**
 * Returns whether a container that ended with `exitCode` keeps its services.
 *
 * With `on-success`, a container that failed keeps its services. As in the original registrator, every status in which bit 128 is
 * set counts as ended by a signal, and therefore intentionally (137 and 143, but also 200 and 255). An unknown status counts as
 * success.
 */
export function keepsServices(policy: DeregistrationPolicy, exitCode: number | undefined): boolean {
	if (policy === "always" || exitCode === undefined || exitCode === 0) return false;
	return (exitCode & 128) === 0;
}
