package store

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"starling/api/ivoa"

	"github.com/stretchr/testify/assert"
)

// Each field of a Session is carried, or its site's, or its placement's. Declare a new one here, or in Carried.
const (
	carriedFields = "ID Carried"
	siteFields    = "OfferSet Phase Span Arrived Trail Waited Attempt Fence Tries Ran Grants Front Notify TokensOf RenewTokensBy"
	// Of Times, only the hold is the site's.
	placementFields = `Owners Name Kind Summary Labels Data Schemes Admission Obstacle Groups Queue Modified Expires For Array Deferred Remote
		Interactive Wanted TimeBound Absent Outlook Plan Times Stages Staging Actions Steps Results SendsAlways Delivery Lent Unsent
		StoreAccess Needs Room Bringing BringTokens Costs Metrics Components Period Billing Tariff Storage Pinned Added OpenEnd RetryFor
		Messages Unheard NotBefore Avoid OtherPools Rates Progress ExitCode Connectors`
)

// fill gives every exported field a value that isn't zero.
func fill(v reflect.Value) {
	switch {
	case !v.CanSet():
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.Unix(1, 0)))
	case v.Type() == reflect.TypeFor[ivoa.Location]():
		v.Set(reflect.ValueOf(ivoa.ParseLocation("starling://a/home/x")))
	case v.CanInt():
		v.SetInt(1)
	case v.CanUint():
		v.SetUint(1)
	case v.CanFloat():
		v.SetFloat(1)
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.String:
		v.SetString("x")
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	case v.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
	case v.Kind() == reflect.Array:
		fill(v.Index(0))
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i))
		}
	}
}

func TestNoFieldIsLostOnTheWay(t *testing.T) {
	var job Session
	fill(reflect.ValueOf(&job).Elem())
	job.Times = Times{}
	placed := PlacedAt(new(Session), &job)
	for i := range reflect.TypeFor[Session]().NumField() {
		field := reflect.TypeFor[Session]().Field(i)
		of := func(s *Session) reflect.Value { return reflect.ValueOf(s).Elem().Field(i) }
		isAmong := func(names string) bool { return slices.Contains(strings.Fields(names), field.Name) }
		switch {
		case !field.IsExported():
		case isAmong(carriedFields):
			for _, s := range []*Session{Portable(&job), MovedTo(new(Session), &job), placed} {
				assert.Equal(t, of(&job).Interface(), of(s).Interface(), field.Name)
			}
		case isAmong(siteFields):
			assert.False(t, of(placed).IsZero(), field.Name)
			assert.Equal(t, of(&job).Interface(), of(placed).Interface(), field.Name)
		case isAmong(placementFields):
			assert.True(t, of(placed).IsZero(), field.Name)
		default:
			t.Errorf("declare whose the field %s is", field.Name)
		}
	}
}

func TestTheRecordHearsOfEveryChangeOfWhatIsCarried(t *testing.T) {
	assert.False(t, PortableChanged(new(Session), new(Session)))
	for i := range reflect.TypeFor[Carried]().NumField() {
		var job Session
		fill(reflect.ValueOf(&job.Carried).Elem().Field(i))
		assert.True(t, PortableChanged(new(Session), &job), reflect.TypeFor[Carried]().Field(i).Name)
	}
}
