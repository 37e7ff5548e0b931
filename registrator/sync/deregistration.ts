/** When to remove the services of a container that has exited (`-deregister`). */
export type DeregistrationPolicy = "always" | "on-success";

/**
 * Returns whether a container that exited with `exitCode` keeps its services.
 *
 * With `on-success`, a failed container keeps its services. As in the original registrator, any exit code with bit 128
 * set (137 and 143, but also 200 and 255) counts as an intentional stop by a signal. An unknown exit code counts as
 * success.
 */
export function keepsServices(policy: DeregistrationPolicy, exitCode: number | undefined): boolean {
	if (policy === "always" || exitCode === undefined || exitCode === 0) return false;
	return (exitCode & 128) === 0;
}
