import type { DiscoError } from "../../lib/errors.ts";
import { type Decoded, type Decoder, objectOf, text } from "../../lib/json/index.ts";
import type { Locality } from "../state/index.ts";

const shape = { Region: text, Zone: text } as const;
type LocalityFields = Decoded<typeof shape>;

/** Decodes the `Locality` of a node or service. */
export const localityField: Decoder<LocalityFields> = objectOf(shape);

/**
 * Returns the `locality` field for a record, or an empty object if no locality was specified. An invalid locality
 * throws the error that `createError` returns.
 */
export function parseLocality(
	{ Region: region = "", Zone: zone = "" }: LocalityFields = {},
	createError: (message: string) => DiscoError,
): { readonly locality?: Locality } {
	if (region === "" && zone !== "") throw createError("Invalid Locality: zone cannot be set without region");
	return region === "" ? {} : { locality: { region, zone } };
}
