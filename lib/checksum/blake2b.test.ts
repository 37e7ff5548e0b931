import { expect, it } from "vitest";
import { blake2b256 } from "./blake2b.ts";

// The expected values come from Python's hashlib.
it.each([
	[0, "0e5751c026e543b2e8ab2eb06099daa1d1e5df47778f7787faab45cdf12fe3a8"],
	[3, "3d8c3d594928271f44aad7a04b177154806867bcf918e1549c0bc16f9da2b09b"],
	[128, "c3582f71ebb2be66fa5dd750f80baae97554f3b015663c8be377cfcb2488c1d1"],
	[129, "f7f3c46ba2564ff4c4c162da1f5b605f9f1c4aa6a20652a9f9a337c1a2f5b9c9"],
	[1000, "b372d0608f720c8c3dd41e9c8eecb10143b41abe520b616607e754bf79c08331"],
	[65_536, "e4f2b5871e75b1993cd3cd4663ca4879794dbe50152c522dcbc66ee1bfecffa6"],
	[100_001, "fd0e35829257b07b99874a9524afc162d3f2d5d6c02510dbb8f15adab9d1c48e"],
])("hashes %d bytes", (size, expected) => {
	const data = Uint8Array.from({ length: size }, (_, at) => at % 251);
	expect(Buffer.from(blake2b256(data)).toString("hex")).toBe(expected);
});
