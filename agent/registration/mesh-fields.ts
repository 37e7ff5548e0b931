import {
	anything,
	boolean,
	type Decoder,
	integer,
	listOf,
	objectOf,
	text,
	toPlainData,
	withoutZeros,
	withSchema,
} from "../../lib/json/index.ts";
import type { MeshFields } from "../state/index.ts";

/** Decodes an object with any content into plain data. The first call only verifies that the value is an object. */
const freeForm: Decoder<unknown> = withSchema({ type: "object" }, (value, field) => {
	objectOf({}, { ignoreUnknown: true })(value, field);
	return toPlainData(value);
});

/**
 * Unknown fields, which newer clients send, are accepted but not stored. This is safe because disco has no service
 * mesh: it only stores these fields and returns them.
 */
const ignoreUnknown = true;

const meshGateway = objectOf({ Mode: text }, { ignoreUnknown });

const upstream = objectOf(
	{
		DestinationType: text,
		DestinationNamespace: text,
		DestinationPartition: text,
		DestinationPeer: text,
		DestinationName: text,
		Datacenter: text,
		LocalBindAddress: text,
		LocalBindPort: integer,
		LocalBindSocketPath: text,
		LocalBindSocketMode: text,
		Config: freeForm,
		MeshGateway: meshGateway,
		CentrallyConfigured: boolean,
	},
	{
		ignoreUnknown,
		aliases: {
			destination_type: "DestinationType",
			destination_namespace: "DestinationNamespace",
			destination_partition: "DestinationPartition",
			destination_peer: "DestinationPeer",
			destination_name: "DestinationName",
			local_bind_address: "LocalBindAddress",
			local_bind_port: "LocalBindPort",
			local_bind_socket_path: "LocalBindSocketPath",
			local_bind_socket_mode: "LocalBindSocketMode",
			mesh_gateway: "MeshGateway",
		},
	},
);

const exposedPath = objectOf(
	{ ListenerPort: integer, Path: text, LocalPathPort: integer, Protocol: text, ParsedFromCheck: boolean },
	{
		ignoreUnknown,
		aliases: {
			listener_port: "ListenerPort",
			local_path_port: "LocalPathPort",
			parsed_from_check: "ParsedFromCheck",
		},
	},
);

const proxy = objectOf(
	{
		DestinationServiceName: text,
		DestinationServiceID: text,
		LocalServiceAddress: text,
		LocalServicePort: integer,
		LocalServiceSocketPath: text,
		Mode: text,
		Config: freeForm,
		Upstreams: listOf(upstream),
		MeshGateway: meshGateway,
		Expose: objectOf({ Checks: boolean, Paths: listOf(exposedPath) }, { ignoreUnknown }),
		TransparentProxy: objectOf(
			{ OutboundListenerPort: integer, DialedDirectly: boolean },
			{ ignoreUnknown, aliases: { outbound_listener_port: "OutboundListenerPort", dialed_directly: "DialedDirectly" } },
		),
	},
	{
		ignoreUnknown,
		aliases: {
			destination_service_name: "DestinationServiceName",
			destination_service_id: "DestinationServiceID",
			local_service_address: "LocalServiceAddress",
			local_service_port: "LocalServicePort",
			local_service_socket_path: "LocalServiceSocketPath",
			mesh_gateway: "MeshGateway",
			transparent_proxy: "TransparentProxy",
		},
	},
);

/**
 * Decodes a service's `Proxy`. The fields' types are validated, because one value of the wrong type would break every
 * Go client that reads the service. Zero values are omitted, as they are in Consul's responses.
 */
export const proxyField: Decoder<MeshFields> = withSchema({ type: "object" }, (value, field) =>
	withoutZeros(proxy(value, field)),
);

/** Decodes a service's `Connect`. `sidecar` decodes the sidecar registration that it may contain. */
export function connectField(sidecar: Decoder<unknown>): Decoder<MeshFields> {
	const connect = objectOf(
		{ Native: boolean, SidecarService: sidecar, PeerMeta: anything },
		{ ignoreUnknown, aliases: { sidecar_service: "SidecarService" } },
	);
	return withSchema({ type: "object" }, (value, field) => normalizeConnect(connect(value, field)));
}

/** Returns a service's `Connect` without its zero-valued fields. */
export function normalizeConnect({
	Native: isNative = false,
	SidecarService: service,
}: {
	readonly Native?: boolean | undefined;
	readonly SidecarService?: unknown;
}): MeshFields {
	return {
		...(isNative ? { Native: true } : {}),
		// Even an empty registration means that there is a sidecar.
		...(service === undefined ? {} : { SidecarService: service }),
	};
}

/** Returns the service mesh fields for a record, omitting empty ones. */
export function pickMeshFields({
	Proxy: proxyFields = {},
	Connect: connectFields = {},
}: {
	readonly Proxy?: MeshFields;
	readonly Connect?: MeshFields;
}): { readonly proxy?: MeshFields; readonly connect?: MeshFields } {
	return {
		...(Object.keys(proxyFields).length === 0 ? {} : { proxy: proxyFields }),
		...(Object.keys(connectFields).length === 0 ? {} : { connect: connectFields }),
	};
}
