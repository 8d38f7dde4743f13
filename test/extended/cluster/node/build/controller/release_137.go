//go:build !kubernetes134

package main

import (
	"context"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	"k8s.io/kubernetes/pkg/controller/statefulset"
)

func update(control statefulset.StatefulSetControlInterface, input request) error {
	_, err := control.UpdateStatefulSet(context.Background(), input.Set, input.Pods, input.Now)
	return err
}

func (c *cluster) CreatePod(_ context.Context, pod *core.Pod, _ *apps.StatefulSet) error {
	return c.create(pod)
}
func (c *cluster) UpdatePod(*core.Pod, *apps.StatefulSet) error                     { return nil }
func (c *cluster) CreateClaim(*core.PersistentVolumeClaim, *apps.StatefulSet) error { return nil }
func (c *cluster) UpdateClaim(*core.PersistentVolumeClaim, *apps.StatefulSet) error { return nil }
