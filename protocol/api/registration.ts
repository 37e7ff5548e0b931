import type { CheckDefinition, CheckStatus, Locality, ServiceAddress, ServicePort, ServiceWeights } from "./catalog.ts";
import type { CheckOptions } from "./check-options.ts";

/** Optional service fields that all kinds of registration share. */
interface ServiceDetails {
	/** Several ports instead of `Port`; one of them is the default. */
	readonly Ports?: readonly (Omit<ServicePort, "Default"> & { readonly Default?: boolean })[];
	/** Path of the Unix socket on which the service listens. */
	readonly SocketPath?: string;
	readonly Locality?: Locality;
	/** `Kind`, `Proxy` and `Connect` are stored and returned, but have no effect. */
	readonly Kind?: string;
	readonly Proxy?: Readonly<Record<string, unknown>>;
	readonly Connect?: Readonly<Record<string, unknown>>;
}

/** A check in a registration. Durations are strings in Go's format (`10s`). */
export interface AgentCheckRegistration extends Omit<CheckOptions, "Script" | "Status"> {
	readonly Status?: CheckStatus;
}

/** The body of `PUT /v1/agent/service/register`. */
export interface AgentServiceRegistration extends ServiceDetails {
	readonly ID?: string;
	readonly Name: string;
	readonly Tags?: readonly string[];
	readonly Address?: string;
	readonly Port?: number;
	readonly Meta?: Readonly<Record<string, string>>;
	readonly TaggedAddresses?: Readonly<Record<string, ServiceAddress>>;
	readonly Weights?: ServiceWeights;
	readonly EnableTagOverride?: boolean;
	readonly Check?: AgentCheckRegistration;
	readonly Checks?: readonly AgentCheckRegistration[];
}

/** The body of `PUT /v1/catalog/register`. */
export interface CatalogRegistration {
	readonly ID?: string;
	readonly Node: string;
	readonly Address: string;
	readonly Datacenter?: string;
	readonly TaggedAddresses?: Readonly<Record<string, string>>;
	readonly NodeMeta?: Readonly<Record<string, string>>;
	readonly SkipNodeUpdate?: boolean;
	readonly Locality?: Locality;
	readonly Service?: ServiceDetails & {
		readonly ID?: string;
		readonly Service: string;
		readonly Tags?: readonly string[];
		readonly Address?: string;
		readonly Port?: number;
		readonly Meta?: Readonly<Record<string, string>>;
		readonly TaggedAddresses?: Readonly<Record<string, ServiceAddress>>;
		readonly Weights?: ServiceWeights;
		readonly EnableTagOverride?: boolean;
	};
	readonly Check?: CatalogCheck;
	readonly Checks?: readonly CatalogCheck[];
}

interface CatalogCheck {
	readonly Node?: string;
	readonly CheckID?: string;
	readonly Name?: string;
	readonly Status?: CheckStatus;
	readonly Notes?: string;
	readonly Output?: string;
	readonly ServiceID?: string;
	readonly ExposedPort?: number;
	readonly Definition?: CheckDefinition;
}

/** The body of `PUT /v1/catalog/deregister`. It removes the node, or just one of its services or checks. */
export interface CatalogDeregistration {
	readonly Node: string;
	readonly Datacenter?: string;
	readonly ServiceID?: string;
	readonly CheckID?: string;
}
