import { hostname } from "node:os";

/** Identifies the sending program with OpenTelemetry attributes such as `service.name`. */
export type Resource = Readonly<Record<string, string>>;

export function createTelemetryResource(name: string, version: string): Resource {
	return {
		"service.name": name,
		"service.version": version,
		"service.instance.id": `${hostname()}:${process.pid}`,
		"host.name": hostname(),
	};
}
