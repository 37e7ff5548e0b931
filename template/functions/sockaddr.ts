import {
	addressFunctions,
	attributes,
	type InterfaceAddress,
	interfaceAddresses,
	type PipeValue,
} from "../../lib/address-templates/index.ts";
import {
	type GoFunction,
	type GoValue,
	goFunc,
	goValue,
	parse,
	plainText,
	rawOf,
	sliceOf,
	stringType,
	structType,
	typeOf,
} from "../gotmpl/index.ts";
import type { FunctionFamily } from "./context.ts";

/** An address with the additional fields that templates can print. */
interface AddressRecord extends InterfaceAddress {
	readonly Name: string;
	readonly Address: string;
	readonly Type: string;
	/** Address of the network, such as `127.0.0.0`. */
	readonly Network: string;
	readonly Size: string;
	/** Flags of the interface, such as `up|loopback`. */
	readonly Flags: string;
}

const recordFields = ["Name", "Address", "Type", "Network", "Size", "Flags"] as const;
const addressType = structType(
	"sockaddr.IfAddr",
	Object.fromEntries(recordFields.map((name) => [name, stringType] as const)),
);
const addressListType = sliceOf(addressType);

/**
 * The function `sockaddr`, which evaluates an expression about the machine's addresses in the language of go-sockaddr.
 */
export const sockaddrFunctions: FunctionFamily = {
	sockaddr: goFunc("func(...string) (string, error)", (...words: string[]) => {
		const text = `{{ ${words.join(" ")} }}`;
		return parse({ name: "sockaddr", text, functions }).execute({ functions }).trim();
	}),
};

/**
 * The functions of go-sockaddr. Each takes `arity` string arguments. A source starts from the machine's interfaces;
 * every other function takes a list of addresses as an additional, last argument.
 */
const functions: ReadonlyMap<string, GoFunction> = new Map(
	Object.entries(addressFunctions).map(([name, { arity, isSource, run }]) => {
		const argumentCount = isSource === true ? arity : arity + 1;
		const call = (...raw: GoValue[]): GoValue => {
			if (raw.length !== argumentCount)
				throw new Error(`wrong number of args for ${name}: want ${argumentCount} got ${raw.length}`);
			const addresses = isSource === true ? interfaceAddresses() : toAddresses(name, raw.at(-1));
			return toTemplateValue(run(raw.slice(0, arity).map(plainText), addresses));
		};
		return [name, goFunc("func(...any) (any, error)", call)];
	}),
);

/** Returns the list of addresses from a function's last argument; `attr` also accepts a single address. */
function toAddresses(name: string, value: GoValue): readonly InterfaceAddress[] {
	const type = typeOf(value);
	if (type === addressListType) return (rawOf(value) ?? []) as readonly InterfaceAddress[];
	if (type === addressType) return [rawOf(value) as InterfaceAddress];
	throw new Error(`${name} needs addresses, for example: GetAllInterfaces | ${name} ...`);
}

function toTemplateValue(value: PipeValue): GoValue {
	return typeof value === "string" ? value : goValue(addressListType, value.map(toAddressRecord));
}

function toAddressRecord(address: InterfaceAddress): AddressRecord {
	const attribute = (name: string) => attributes[name]?.(address) ?? "";
	return {
		...address,
		Name: address.name,
		Address: attribute("address"),
		Type: attribute("type"),
		Network: attribute("network"),
		Size: attribute("size"),
		Flags: attribute("flags"),
	};
}
