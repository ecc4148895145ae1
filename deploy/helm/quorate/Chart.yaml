apiVersion: v2
name: quorate
description: A replicated store for keys, documents and vectors
type: application
version: 1.0.0-rc.3
appVersion: 1.0.0-rc.3
kubeVersion: ">=1.25.0-0"
