import { withoutZeros } from "../../lib/json/index.ts";
import {
	bool,
	type Codec,
	encode,
	i64,
	list,
	readConverted,
	readWithFastPath,
	string,
	struct,
	type Value,
	writeValue,
} from "../../lib/msgpack/index.ts";
import type { MeshFields } from "../state/index.ts";
import { freeForm } from "./free-form.ts";

// The structs in this file belong to Consul's service mesh. disco has no mesh, but must be able to encode and decode
// these fields in messages between agents.

const meshGateway = partial({ Mode: string });

const proxyStruct = partial({
	DestinationServiceName: string,
	DestinationServiceID: string,
	LocalServiceAddress: string,
	LocalServicePort: i64,
	LocalServiceSocketPath: string,
	Mode: string,
	Config: freeForm,
	Upstreams: listWithoutZeros(
		partial({
			DestinationType: string,
			DestinationNamespace: string,
			DestinationPartition: string,
			DestinationPeer: string,
			DestinationName: string,
			Datacenter: string,
			LocalBindAddress: string,
			LocalBindPort: i64,
			LocalBindSocketPath: string,
			LocalBindSocketMode: string,
			Config: freeForm,
			MeshGateway: meshGateway,
			IngressHosts: list(string),
			CentrallyConfigured: bool,
		}),
	),
	MeshGateway: meshGateway,
	Expose: partial({
		Checks: bool,
		Paths: listWithoutZeros(
			partial({ ListenerPort: i64, Path: string, LocalPathPort: i64, Protocol: string, ParsedFromCheck: bool }),
		),
	}),
	TransparentProxy: partial({ OutboundListenerPort: i64, DialedDirectly: bool }),
});

const connectStruct = partial({ Native: bool, SidecarService: freeForm, PeerMeta: freeForm });

/** The `Proxy` field of a service. */
export const proxy = sparseCodec(proxyStruct);

const connectFields = sparseCodec(connectStruct);

/** The `Connect` field of a service, without the sidecar registration, which `sidecarService` handles. */
export const connect: Codec<MeshFields> = {
	...connectFields,
	write: (writer, { SidecarService: _, ...fields }) => connectFields.write(writer, fields),
	read: readConverted(connectFields, ({ Native: isNative }) =>
		isNative === true ? { Native: true } : connectFields.zero,
	),
};

/**
 * The codec for a sidecar registration that is nested in a service registration. Its content uses the API's field
 * names. Consul's messages have a struct for it in `Connect`, but Consul never fills it in. disco sends it in a
 * separate field instead, which Consul members skip.
 */
export const sidecarService: Codec<Value | undefined> = {
	...freeForm,
	zero: undefined,
	write: (writer, value = null) => writeValue(writer, value),
	omits: (value) => value === undefined,
};

/**
 * Wraps a struct codec so that decoded values contain only the non-zero fields, under their API names. Nearly all
 * services have no such fields, so the empty struct is encoded once and has a fast path in both directions.
 */
function sparseCodec(structCodec: Codec<MeshFields>): Codec<MeshFields> {
	const empty: MeshFields = Object.freeze({});
	const emptyEncoded = encode(structCodec, structCodec.zero);

	return {
		zero: empty,
		write: (writer, value) => {
			// The loop only tests whether the object has any field, without allocating a list of its keys.
			for (const _ in value) {
				structCodec.write(writer, value);
				return;
			}
			writer.append(emptyEncoded);
		},
		read: readWithFastPath(
			{ encoded: emptyEncoded, value: empty },
			readConverted(structCodec, (fields) => withoutZeros(fields, "unchanged")),
		),
	};
}

/**
 * Returns a list codec that drops the zero fields of each element as it reads it, so that a long list needs no second
 * pass.
 */
function listWithoutZeros(element: Codec<MeshFields>): Codec<readonly MeshFields[] | null> {
	return list({ ...element, read: readConverted(element, (fields) => withoutZeros(fields, "unchanged")) });
}

/** Returns a codec for a struct whose fields may be missing when it is written. Missing fields are written as zero. */
function partial(fields: Readonly<Record<string, Codec<unknown>>>): Codec<MeshFields> {
	const orZero = (codec: Codec<unknown>): Codec<unknown> => ({
		...codec,
		write: (writer, value) => codec.write(writer, value ?? codec.zero),
	});
	return struct(Object.fromEntries(Object.entries(fields).map(([name, codec]) => [name, orZero(codec)])));
}
