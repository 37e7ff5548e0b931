/** Evaluates go-sockaddr templates over the machine's addresses, such as `{{ GetInterfaceIP "eth0" }}`. */
export { attributes } from "./attributes.ts";
export { expandAddresses } from "./expand.ts";
export { functions as addressFunctions, type PipeValue } from "./functions.ts";
export { formatInterfaceAddress, type InterfaceAddress, interfaceAddresses } from "./interface-address.ts";
