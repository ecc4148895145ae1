/**
 * The commands that the engine applies and the results that it returns. All are immutable records,
 * and commands are validated on construction. Only {@link io.quorate.command.EntryCodec} knows how
 * they are encoded in the Raft log.
 *
 * <p>Each feature has its own package ({@code kv}, {@code lease}, {@code session}), but its
 * operations, such as {@link io.quorate.command.KvOperation}, are declared here. The reason is that
 * {@link io.quorate.command.Command} is sealed, and outside a named module Java requires a sealed
 * interface and its subtypes to be in the same package. The benefit is that no switch needs a
 * default branch, so the build fails if an operation is not encoded, decoded and applied.
 *
 * <p>To add a feature, using {@code document} as the example:
 *
 * <ol>
 *   <li><b>Protocol.</b> Define the messages in a new proto file. Add a field to {@code Operation}
 *       in kv.proto, and one to {@code OperationResult} if there is a new result type.
 *   <li><b>Operations.</b> Add a sealed {@code DocumentOperation} to this package, with one
 *       self-validating record per operation, and add {@code DocumentOperationCodec}. Add the
 *       result types to {@link io.quorate.command.Result}, and list the new interface in the {@code
 *       permits} clause of {@link io.quorate.command.Command.Operation}. The compiler then reports
 *       the missing cases in {@link io.quorate.command.OperationCodec}, {@link
 *       io.quorate.command.ResultCodec}, the engine's {@code CommandApplier}, and the server's
 *       {@code DiskGrowthClassifier} and {@code WriteApi}. {@code CodecTest} fails until it has an
 *       example of each operation.
 *   <li><b>State.</b> Create the package {@code io.quorate.document}, which writes to a {@code
 *       Batch} and reads from a {@code StateReader}. It must not depend on other features. Effects
 *       on other features go through an interface that {@code CommandApplier} implements, such as
 *       {@code KvChangeListener}. Add a constant to {@code ColumnFamily}, define its key layout in
 *       {@code Keyspace}, and increment {@code Keyspace.FORMAT}.
 *   <li><b>Reads.</b> Add a method to the engine's {@code View} for each query.
 *   <li><b>Upgrade.</b> A node halts at an entry that it cannot read. Increment {@link
 *       io.quorate.command.Entry#VERSION}, and make the leader reject the operation until all
 *       members support that version.
 * </ol>
 *
 * <p>To add an operation to an existing feature, add a record to that feature's interface and
 * handle it in the same places.
 */
@NullMarked
package io.quorate.command;

import org.jspecify.annotations.NullMarked;
