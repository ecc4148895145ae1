apiVersion: v2
name: quorate
description: A replicated store for keys, documents and vectors
type: application
version: 1.0.0-SNAPSHOT
appVersion: 1.0.0-SNAPSHOT
kubeVersion: ">=1.25.0-0"
