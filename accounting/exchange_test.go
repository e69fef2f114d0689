package accounting

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestARateConvertsInBothDirections(t *testing.T) {
	rate := ExchangeRate{Base: "EUR", Quote: "JPY", Price: "160"}
	euros, err := rate.Convert(Quantity{Monetary, 400_000_000, "JPY"})
	require.NoError(t, err)
	assert.Equal(t, Quantity{Monetary, 2_500_000, "EUR"}, euros)
	yen, err := rate.Convert(euros)
	require.NoError(t, err)
	assert.Equal(t, Quantity{Monetary, 400_000_000, "JPY"}, yen)
}

func TestAPriceHasOneSpelling(t *testing.T) {
	for _, typed := range []string{"160", "160.00", "1.6e2", "+0160"} {
		price, err := CanonicalPrice(typed)
		require.NoError(t, err)
		assert.Equal(t, Decimal("160"), price)
	}
	for _, typed := range []string{"", "0", "-1", "1/3", "1e-12", "1e30", "1,5"} {
		_, err := CanonicalPrice(typed)
		assert.ErrorIs(t, err, ErrInvalid, typed)
	}
}

// However they are rounded, converted discounts never exceed the converted charge: the ledger would refuse them.
func TestConvertedDiscountsFitTheirCharge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		price := rapid.SampledFrom([]Decimal{"0.3", "2", "3", "160", "1.17"}).Draw(t, "price")
		terms := BillingTerms{Currency: "EUR", Rate: ExchangeRate{"EUR", "JPY", price}}
		priced := Bill{Charges: []Quantity{{Monetary, 0, "JPY"}}}
		for _, off := range rapid.SliceOfN(rapid.Int64Range(1, 1000), 1, 4).Draw(t, "discounts") {
			priced.Charges[0].Amount += Amount(off)
			priced.Discounts = append(priced.Discounts, Discount{Off: Quantity{Monetary, Amount(off), "JPY"}})
		}
		bill, err := terms.Apply(priced, nil)
		require.NoError(t, err)
		left := bill.Charges[0].Amount
		for _, d := range bill.Discounts {
			require.Equal(t, Unit("EUR"), d.Off.Unit)
			require.Positive(t, d.Off.Amount)
			left -= d.Off.Amount
		}
		require.GreaterOrEqual(t, left, Amount(0))
	})
}

func TestHoursAreReadAsCommitteesTypeThem(t *testing.T) {
	for _, tt := range []struct {
		name Resource
		unit Unit
		want Resource
	}{
		{Monetary, "core-hours", CoreSeconds}, {"", "Core hours", CoreSeconds}, {"core-hours", "", CoreSeconds}, {"core-hours", "h", CoreSeconds},
		{Monetary, "GPU-hours", GPUSeconds}, {"gpu-hours", "gpuh", GPUSeconds}, {GPUSeconds, "gpu-hour", GPUSeconds},
	} {
		q, err := ReadHours(Quantity{tt.name, 2_000_000, tt.unit})
		require.NoError(t, err, tt)
		assert.Equal(t, Quantity{tt.want, 7200_000_000, Seconds}, q, tt)
	}
	for _, wrong := range []Quantity{{GPUSeconds, 1, "core-hours"}, {"core-hours", 1, "EUR"}} {
		_, err := ReadHours(wrong)
		assert.Error(t, err, wrong)
	}
	assert.Equal(t, Decimal("100"), Decimal("360000").Hours())
	assert.Equal(t, Decimal("0"), Decimal("0").Hours())
}
