import { encodeJson, isZero } from "../../lib/json/index.ts";
import { bool, type Codec, readConverted, type Value } from "../../lib/msgpack/index.ts";
import type { ServiceRecord as ApiService } from "../../protocol/api/index.ts";
import type { Indexed, MeshFields, ServiceAddress, ServiceContent, ServicePort, StringMap } from "../state/index.ts";
import { defineFields, type Form, field, matchApiType, optional, plainForm, unused } from "./fields.ts";
import { boolean, indexFields, integer, mapForm, recordForm, recordsForm, text, textMap, texts } from "./forms.ts";
import { recordJson, type Struct } from "./json.ts";
import { connect, proxy, sidecarService } from "./mesh-fields.ts";
import { recordMsgpack } from "./msgpack.ts";
import { localityField } from "./node.ts";
import { recordProtobuf } from "./protobuf.ts";
import { recordSelectors } from "./selectors.ts";

/** A service without its node name, which every message carries separately. */
export type ServiceStruct = ServiceContent & Indexed;
type Weights = ServiceContent["weights"];

const addressFields = defineFields<ServiceAddress>()({
	address: field("Address", text, { protobuf: 1 }),
	port: field("Port", integer, { protobuf: 2 }),
});

const portFields = defineFields<ServicePort>()({
	name: field("Name", text),
	port: field("Port", integer),
	isDefault: field("Default", boolean),
});

const weightFields = defineFields<Weights>()({
	passing: field("Passing", integer, { protobuf: 1 }),
	warning: field("Warning", integer, { protobuf: 2 }),
});

const uncheckedWeights = recordForm<Weights>(weightFields, { message: "Weights" });
const weightMax = 65_535;
const weightsDefault: Weights = Object.freeze({ passing: 1, warning: 1 });

/** Missing or invalid weights are read as `{ passing: 1, warning: 1 }`. */
const weights: Form<Weights> = {
	...uncheckedWeights,
	msgpack: {
		zero: weightsDefault,
		write: uncheckedWeights.msgpack.write,
		read: readConverted(uncheckedWeights.msgpack, (decoded) => {
			const { passing, warning } = decoded;
			const isValid = passing >= 1 && passing <= weightMax && warning >= 0 && warning <= weightMax;
			return isValid ? decoded : weightsDefault;
		}),
	},
};

/** Returns the form of a field that only a service mesh uses. Records store its content under the API's names. */
function meshForm<Fields extends MeshFields | Value | undefined>(msgpack: Codec<Fields>): Form<Fields> {
	const json = (value: Fields) => value as Struct;
	return { json, text: (value) => encodeJson(json(value)), msgpack };
}

/**
 * The form of service metadata in the `/v1/catalog/service` and `/v1/agent` endpoints, which show `{}` instead of null.
 */
export const metaOrEmpty: Form<StringMap | null> = {
	...textMap,
	json: (value) => textMap.json(value ?? {}),
	text: (value) => textMap.text(value ?? {}),
};

export const serviceFields = matchApiType<ApiService>()(
	defineFields<ServiceStruct>()({
		kind: field("Kind", text, { protobuf: 1, omits: (kind) => kind === "" }),
		id: field("ID", text, { protobuf: 2 }),
		service: field("Service", text, { protobuf: 3 }),
		tags: field("Tags", texts, { protobuf: 4 }),
		address: field("Address", text, { protobuf: 5 }),
		taggedAddresses: field(
			"TaggedAddresses",
			mapForm(recordForm<ServiceAddress>(addressFields, { message: "ServiceAddress" })),
			{
				protobuf: 15,
				omits: (all) => isZero(all),
			},
		),
		meta: field("Meta", textMap, { protobuf: 6 }),
		port: field("Port", integer, { protobuf: 7, omits: (port) => port === 0 }),
		ports: optional("Ports", recordsForm<ServicePort>(portFields), { isNewer: true }),
		socketPath: optional("SocketPath", text, { protobuf: 17 }),
		weights: field("Weights", weights, { protobuf: 8 }),
		enableTagOverride: field("EnableTagOverride", boolean, { protobuf: 9 }),
		locality: localityField,
		proxy: optional("Proxy", meshForm(proxy)),
		connect: optional("Connect", meshForm(connect)),
		locallyRegisteredAsSidecar: unused("LocallyRegisteredAsSidecar", plainForm(bool)),
		peerName: unused("PeerName", text),
		...indexFields,
	}),
);

export const serviceJson = recordJson<ServiceStruct>(serviceFields);
export const serviceSelectors = recordSelectors(serviceFields);
/** The protobuf form of a service. 14 is the field number of its indexes. */
export const serviceProtobuf = recordProtobuf<ServiceStruct>(serviceFields, 14);

/** The protobuf messages that are nested in a service. */
export const addressProtobuf = recordProtobuf<ServiceAddress>(addressFields);
export const weightsProtobuf = recordProtobuf<Weights>(weightFields);

/** A service in msgpack, where the sidecar registration is next to `Connect` instead of inside it. */
export interface ServiceMessage extends ServiceStruct {
	readonly sidecar?: Value;
}

/** The message field for a sidecar registration. Only disco uses it; Consul members skip it. */
export const sidecarField = optional("SidecarService", meshForm(sidecarService), { isNewer: true });
const message = recordMsgpack<ServiceMessage>({ ...serviceFields, sidecar: sidecarField });

export const serviceMsgpack: Codec<ServiceStruct> = {
	zero: message.zero,
	write: (writer, service) => message.write(writer, serviceMessage(service)),
	read: readConverted(message, serviceFromMessage),
};

/** Converts a service into a message by copying its sidecar registration, if any, from `Connect` to the top level. */
export function serviceMessage(service: ServiceStruct): ServiceMessage {
	const sidecar = service.connect?.["SidecarService"] as Value | undefined;
	return sidecar === undefined ? service : { ...service, sidecar };
}

/**
 * Converts a message back into a service. Consul members that support multiple ports leave `Port` empty when they send
 * `Ports`, so the port is then taken from the default entry of `Ports`.
 */
export function serviceFromMessage<Message extends ServiceMessage>(message: Message): Omit<Message, "sidecar"> {
	if (message.ports === undefined && message.sidecar === undefined) return message;

	const { sidecar, ...service } = message;
	const defaultPort = service.ports?.find(({ isDefault }) => isDefault);
	return {
		...service,
		port: defaultPort?.port ?? service.port,
		...(sidecar === undefined ? {} : { connect: { ...service.connect, SidecarService: sidecar } }),
	};
}
