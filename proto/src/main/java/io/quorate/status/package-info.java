/**
 * Interprets status messages in the same way on the server and in the client. This package is
 * internal and not part of the client API.
 */
package io.quorate.status;
