/** Name resolution and proxy selection. This package is not part of the client API. */
package io.quorate.net;
