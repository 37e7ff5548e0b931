/** Returns the number in the name of a route's backend, such as `route_7_aCHECKSUM`; undefined for other backends. */
export function backendNumber(backend: string): number | undefined {
	const digits = /^route_(\d+)(?:_[ao][0-9a-f]+)*$/.exec(backend)?.[1];
	return digits === undefined ? undefined : Number(digits);
}
