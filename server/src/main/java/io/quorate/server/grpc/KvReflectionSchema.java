package io.quorate.server.grpc;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.rpc.ErrorInfo;
import io.quorate.proto.v1.WriteRequest;

/**
 * Makes the standard error details available through server reflection, so that tools such as
 * grpcurl can print them. Importing them in kv.proto would do the same, but users would then need
 * Google's files to generate stubs.
 */
final class KvReflectionSchema {
  /** A file that only imports kv.proto and error_details.proto. It is built on first use. */
  static final FileDescriptor FILE =
      importing(WriteRequest.getDescriptor().getFile(), ErrorInfo.getDescriptor().getFile());

  private KvReflectionSchema() {}

  private static FileDescriptor importing(FileDescriptor... imports) {
    var file = FileDescriptorProto.newBuilder().setName("quorate/reflection.proto");
    for (FileDescriptor imported : imports) {
      file.addDependency(imported.getName());
    }
    try {
      return FileDescriptor.buildFrom(file.build(), imports);
    } catch (DescriptorValidationException e) {
      throw new IllegalStateException(e);
    }
  }
}
