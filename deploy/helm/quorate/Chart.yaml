apiVersion: v2
name: quorate
description: A replicated store for keys, documents and vectors
type: application
version: 1.0.0-rc.2
appVersion: 1.0.0-rc.2
kubeVersion: ">=1.25.0-0"
