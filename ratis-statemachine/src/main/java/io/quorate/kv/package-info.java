/**
 * The key-value store. Keys and values are byte strings, and each key has a version, a revision, a
 * create revision and an optional lease. {@link io.quorate.kv.KvQuery} implements reads. {@link
 * io.quorate.kv.KvTable} implements writes and reports them to {@link
 * io.quorate.kv.KvTable.Listener}, which updates leases and the change log. {@link
 * io.quorate.kv.HeaderTable} keeps the metadata that a write needs about the record it replaces.
 */
@NullMarked
package io.quorate.kv;

import org.jspecify.annotations.NullMarked;
