/**
 * Text formats that the client, the server and the command line share in their messages. This
 * package is internal and not part of the client API.
 */
package io.quorate.text;
