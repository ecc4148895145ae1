/**
 * The commands that the engine applies, and their encoding in the Raft log ({@link
 * io.quorate.command.EntryCodec}). Commands are immutable and are validated on construction.
 *
 * <p>A client's operation and its result are the protobuf messages {@code Operation} and {@code
 * OperationResult}, from the request to the reply. docs/development/extending.md lists the steps
 * that add an operation. A new kind of data, using {@code document} as the example, also needs:
 *
 * <ol>
 *   <li><b>Protocol.</b> Define the messages in a new proto file, and add a constant to {@code
 *       OperationInfo.Scope}. The compiler then reports the code that must handle it.
 *   <li><b>State.</b> Create the package {@code io.quorate.document}, which writes to a {@code
 *       Batch} and reads from a {@code StateReader}. It must not depend on other features. Effects
 *       on other features go through an interface that {@code CommandApplier} implements, such as
 *       {@code KvTable.Listener}. Define its key layout in {@code Keyspace}, under an unused prefix
 *       of an existing column family. Only entries of a new version may write these records; see
 *       "Changing the state format" in docs/development/extending.md.
 *   <li><b>Reads.</b> Add a method to the engine's {@code StateView} for each query.
 * </ol>
 */
@NullMarked
package io.quorate.command;

import org.jspecify.annotations.NullMarked;
