/**
 * Facts about protocol messages that the client, the server and the engine share. This package is
 * internal and not part of the client API.
 */
package io.quorate.proto;
