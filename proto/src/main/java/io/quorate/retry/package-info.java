/**
 * Retry delays and flow control that the client and the server share. This package is internal and
 * not part of the client API.
 */
package io.quorate.retry;
