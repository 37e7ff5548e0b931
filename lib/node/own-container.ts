/** Returns the ID of the container that has these mounts. Docker and Podman have it in the paths of some of them. */
export function containerIdIn(mountInfo: string): string | undefined {
	return /\/([0-9a-f]{64})\/\S+ \/etc\/(?:hostname|hosts|resolv\.conf) /.exec(mountInfo)?.[1];
}
