package strictjson

import (
	"reflect"
	"testing"
	"time"
)

func TestOpaqueStructsAreFoundAtAnyDepth(t *testing.T) {
	type money struct{ cents int }
	type order struct{ Prices map[string][]*money }
	type tree struct {
		At       time.Time
		Children []tree
	}
	if found := Opaque(reflect.TypeFor[order]()); found != reflect.TypeOf(money{cents: 1}) {
		t.Errorf("found %v in an order", found)
	}
	if found := Opaque(reflect.TypeFor[tree]()); found != nil {
		t.Errorf("found %v in a tree", found)
	}
}
